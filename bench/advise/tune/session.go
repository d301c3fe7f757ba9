package tune

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"commitlab/bench/advise/brokerconf"
	"commitlab/bench/host"
	"commitlab/bench/load/target/enginestore"
	"commitlab/bench/load/workload"
	"commitlab/bench/result"
	"commitlab/engine"
	"commitlab/engine/fsutil"
)

// A Request holds the user's parameters for a search for better settings.
type Request struct {
	// Base is the built-in configuration to run. If Conf is the path of a broker.conf, Base is the
	// RocketMQ of the given Version. Otherwise it is a configuration of the engine.
	Base    string             `json:"base"`
	Conf    string             `json:"conf,omitempty"`
	Version brokerconf.Version `json:"rocketmq,omitempty"`

	Workload  workload.Spec    `json:"workload"` // resolved; its rates are replaced by a ladder
	Objective result.Objective `json:"objective"`
	// Disk is the directory for the runs' stores. If it is empty, the result directory is used.
	Disk          string        `json:"disk,omitempty"`
	Budget        time.Duration `json:"budget_ns"`
	AllowDataLoss bool          `json:"allow_data_loss"`
}

// A Session holds the state of one search for better settings. Its exported fields are saved in the
// result directory, so that the search can be resumed.
type Session struct {
	Request
	Store map[string]string `json:"store,omitempty"` // the store settings of Conf
	// Notes are those of the first run's study. They say how the runs differ from the request.
	Notes []string `json:"notes,omitempty"`
	search
	Spent time.Duration `json:"spent_ns"`

	// Selected is the candidate that screening chose, and Blocks the size of its confirmation.
	Selected string `json:"selected,omitempty"`
	Blocks   int    `json:"blocks,omitempty"`
	// Confirmation is the name of that study's directory. It is set when the study has ended, and
	// the search is then complete.
	Confirmation string `json:"confirmation,omitempty"`

	dir  string
	file *brokerconf.File // nil without Conf
}

// sessionFile is the file in the result directory that holds a Session.
const sessionFile = "tune.json"

// New returns a Session for a new search. It writes no files. Call [Session.Create] to create the
// result directory, whose parent is given by out.
func New(r Request, out string) (*Session, error) {
	s := &Session{Request: r, dir: out}
	var err error
	for _, path := range []*string{&s.Conf, &s.Disk} { // the search may be resumed elsewhere
		if *path != "" {
			if *path, err = filepath.Abs(*path); err != nil {
				return nil, err
			}
		}
	}
	if s.Store, err = s.readConf(); err != nil {
		return nil, err
	}
	if err := checkNotALog(s.StoreDir()); err != nil {
		return nil, err
	}
	s.adaptWorkload()
	if s.Conf != "" {
		s.Candidates = rocketMQCandidates(s.Version, s.Store, s.Workload, int64(host.Collect(s.StoreDir()).AvailableBytes))
	} else {
		base, err := s.engineOptions(nil)
		if err != nil {
			return nil, err
		}
		s.Candidates = slices.DeleteFunc(engineCandidates(s.Workload), func(c Candidate) bool {
			changed, err := s.engineOptions(c.Set) // the screening run reports an error
			return err == nil && reflect.DeepEqual(changed, base)
		})
	}
	for i, c := range s.Candidates {
		if c.Loss != "" && !s.AllowDataLoss {
			s.Candidates[i].Skipped = "it weakens durability, and so needs --allow-data-loss"
		}
	}
	return s, nil
}

// engineOptions returns the resolved options of the base configuration with the given changes.
func (s *Session) engineOptions(set map[string]string) (engine.Options, error) {
	p, err := enginestore.Program("", s.Base, set)
	if err != nil {
		return engine.Options{}, err
	}
	return enginestore.OptionsOf(p)
}

// adaptWorkload makes the workload a ladder, and adjusts it to the broker.conf. It records each
// adjustment in the workload's Notes.
func (s *Session) adaptWorkload() {
	w := &s.Workload
	if !w.NeedsLadder() {
		w.Rate, w.Steps = nil, nil
		w.Notes = append(w.Notes, "the workload's own rates are replaced by a ladder of rising put rates")
	}
	if s.Conf == "" {
		return
	}
	if sync := s.Store["flushDiskType"] == "SYNC_FLUSH"; sync != w.Sync {
		w.Sync = sync
		w.Notes = append(w.Notes, fmt.Sprintf("the workload runs with sync: %t, as flushDiskType says", sync))
	}
	if w.Sync && w.Producers == 1 { // one producer cannot share a sync with another
		w.Producers = workload.SyncProducers
		w.Notes = append(w.Notes, fmt.Sprintf("the workload runs with %d producers instead of 1, because each put waits for the disk", w.Producers))
	}
	if w.Delayed > 0 && s.Version == brokerconf.V5 {
		w.Delayed = 0
		w.Notes = append(w.Notes, "the workload runs without delayed messages, which in RocketMQ 5 the broker delivers, not the store")
	}
}

// readConf reads the broker.conf, if there is one, and returns its store settings.
func (s *Session) readConf() (store map[string]string, err error) {
	if s.Conf == "" {
		return nil, nil
	}
	if s.file, err = brokerconf.Load(s.Conf); err != nil {
		return nil, err
	}
	return s.file.Broker(s.Version), nil
}

// Open returns the session that was saved in a result directory.
func Open(dir string) (*Session, error) {
	s := &Session{dir: dir}
	data, err := os.ReadFile(filepath.Join(dir, sessionFile))
	if err == nil {
		err = json.Unmarshal(data, s)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not the result directory of a search: %w", dir, err)
	}
	store, err := s.readConf()
	if err == nil && !maps.Equal(store, s.Store) {
		err = fmt.Errorf("the store settings in %s have changed since the search began; start a new search", s.Conf)
	}
	return s, err
}

// Create creates the result directory of a new session.
func (s *Session) Create() error {
	if err := os.MkdirAll(s.dir, 0o777); err != nil {
		return err
	}
	s.dir = filepath.Join(s.dir, time.Now().UTC().Format("20060102T150405Z")+"-tune")
	if err := os.Mkdir(s.dir, 0o777); err != nil {
		return err
	}
	return s.save()
}

// Dir returns the result directory.
func (s *Session) Dir() string { return s.dir }

// StoreDir returns the directory in which the benchmark runs create their temporary message stores.
func (s *Session) StoreDir() string { return cmp.Or(s.Disk, s.dir) }

func (s *Session) save() error {
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return fsutil.ReplaceFile(filepath.Join(s.dir, sessionFile), data)
}
