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
	// Base is the built-in configuration to run: the whole broker if Conf is the path of a
	// broker.conf, and otherwise a configuration of the engine.
	Base string `json:"base"`
	Conf string `json:"conf,omitempty"`

	Workload  workload.Spec    `json:"workload"` // resolved; its rates are replaced by a ladder
	Objective result.Objective `json:"objective"`
	// Disk is a disk as in study.Spec, or empty for the real one. On the real disk, the runs' stores
	// are in the directory Stores, or in the result directory if that is empty.
	Disk          string        `json:"disk,omitempty"`
	Stores        string        `json:"stores,omitempty"`
	Budget        time.Duration `json:"budget_ns"`
	AllowDataLoss bool          `json:"allow_data_loss"`
}

// BrokerObjective is the objective under which a rejection is usually what fails a step. Its limit
// for puts is the time for which a broker lets a send wait by default. A setting that replaces
// rejections with longer waits therefore gains nothing.
var BrokerObjective = result.Objective{Put: 200 * time.Millisecond, EndToEnd: time.Second}

// A Session holds the state of one search for better settings. Its exported fields are saved in the
// result directory, so that the search can be resumed.
type Session struct {
	Request
	Settings map[string]string `json:"settings,omitempty"` // of Conf, without paths or secrets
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
	for _, path := range []*string{&s.Conf, &s.Stores} { // the search may be resumed elsewhere
		if *path != "" {
			if *path, err = filepath.Abs(*path); err != nil {
				return nil, err
			}
		}
	}
	if s.Settings, err = s.readConf(); err != nil {
		return nil, err
	}
	if err := checkNotALog(s.StoreDir()); err != nil {
		return nil, err
	}
	s.adaptWorkload()
	if s.Conf != "" {
		_, available, _ := host.Memory() // 0 if unknown
		if s.Candidates, err = brokerCandidates(s.file, s.Workload, available); err != nil {
			return nil, err
		}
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
	if sync := settings(s.Settings).sync(); s.Conf != "" && sync != w.Sync {
		w.Sync = sync
		w.Notes = append(w.Notes, fmt.Sprintf("the workload runs with sync: %t, as flushDiskType says", sync))
	}
}

// readConf reads the broker.conf, if there is one, and returns its settings.
func (s *Session) readConf() (set map[string]string, err error) {
	if s.Conf == "" {
		return nil, nil
	}
	if s.file, err = brokerconf.Load(s.Conf); err != nil {
		return nil, err
	}
	return s.file.Broker(brokerconf.V5), nil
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
	set, err := s.readConf()
	if err == nil && !maps.Equal(set, s.Settings) {
		err = fmt.Errorf("the settings in %s have changed since the search began; start a new search", s.Conf)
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
func (s *Session) StoreDir() string { return cmp.Or(s.Stores, s.dir) }

func (s *Session) save() error {
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return fsutil.ReplaceFile(filepath.Join(s.dir, sessionFile), data)
}
