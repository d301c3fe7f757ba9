package tune

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"commitlab/bench/advise/brokerconf"
	"commitlab/bench/load/machine/disk"
	"commitlab/bench/load/target/rocketmq"
	"commitlab/bench/load/workload"
	"commitlab/bench/result"
	"commitlab/bench/study"
)

const (
	secret = "hunter2"
	conf   = "flushIntervalCommitLog=500\r\nstorePathRootDir=/srv/" + secret + "\r\nsecretKey=" + secret
)

// fakeLab records runs without measuring anything. Each takes 40 s of virtual time.
type fakeLab struct {
	factor map[string]float64 // of usualRate, by candidate; the default is 1
	// diskBound makes a busy disk the limit of the runs, except on the faster disk.
	diskBound bool
	noRoot    bool // so that no disk can be emulated
	crash     func(study, config string) bool
	stopAt    int // number of the run that is interrupted
	cancel    context.CancelFunc
	runs      int
	specs     []study.Spec
}

func (f *fakeLab) study(ctx context.Context, spec study.Spec, o study.Options) (r *result.Result, err error) {
	f.specs = append(f.specs, spec)
	d := result.Disk{Steps: loads(spec.Workload.Rate)}
	if spec.Workload.NeedsLadder() {
		d.Steps = loads(workload.Rates{{PerSecond: usualRate / 2}, {PerSecond: usualRate * 2}})
	}
	if len(spec.Disks) > 0 {
		if f.noRoot {
			return nil, study.ErrNoDisk
		}
		model, err := disk.Parse(spec.Disks[0])
		if err != nil {
			return nil, err
		}
		d.Name, d.Model = spec.Disks[0], &model
	}
	var dir *result.Dir
	if earlier, _ := filepath.Glob(filepath.Join(o.Out, "*-"+spec.Name)); o.Resume && len(earlier) > 0 {
		dir, r, err = result.Resume(earlier[0])
	} else {
		r = &result.Result{Study: result.Study{Name: spec.Name, Blocks: spec.Blocks, Disks: []result.Disk{d}, Objective: spec.Objective}}
		for _, c := range spec.Configs {
			r.Study.Configs = append(r.Study.Configs, result.Config{Name: c.Name, Base: c.Base, Set: c.Set})
		}
		dir, err = result.Create(o.Out, r.Study)
	}
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	r.Dirs = []string{dir.Path()}
	for i := len(r.Runs); i < spec.Blocks*len(spec.Configs); i++ {
		if f.runs++; f.runs == f.stopAt {
			f.cancel()
			return r, ctx.Err()
		}
		name := spec.Configs[i%len(spec.Configs)].Name
		run := runAt(name, 1+i/len(spec.Configs), d.Steps, usualRate*cmp.Or(f.factor[name], 1))
		run.Disk = d.Name
		for i := 0; f.diskBound && name != fasterDisk && i < len(run.Steps); i++ {
			run.Steps[i].Usage = result.Usage{
				Elapsed: time.Second, DeviceBusy: time.Second, IOStall: time.Second, Writes: 1000, WrittenBytes: 200 << 20,
				Emulated: result.DiskUsage{Occupied: time.Second, Requests: 1000, Bytes: 200 << 20},
			}
		}
		if f.crash != nil && f.crash(spec.Name, name) {
			run.Status = result.OutOfMemory
		}
		if err := dir.Save(run); err != nil {
			return r, err
		}
		r.Runs = append(r.Runs, run)
	}
	return r, nil
}

func (f *fakeLab) run(t *testing.T, s *Session) error {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	f.cancel = cancel
	before := f.runs
	return s.Run(ctx, Lab{
		Study: f.study, Elapsed: func() time.Duration { return time.Duration(f.runs-before) * 40 * time.Second },
		Progress: func(string, string) {}, Note: func(string, ...any) {},
	})
}

func tiny(t *testing.T) workload.Spec {
	t.Helper()
	w, err := workload.Spec{Name: "tiny", Rate: workload.Rates{{PerSecond: 1000}}, File: 16 << 20}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func writeConf(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "broker.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func newSession(t *testing.T, r Request) *Session {
	t.Helper()
	if r.Base == "" {
		r.Base, r.Conf = rocketmq.Broker, cmp.Or(r.Conf, writeConf(t, conf))
	}
	r.Workload, r.Objective = tiny(t), BrokerObjective
	s, err := New(r, t.TempDir())
	if err == nil {
		err = s.Create()
	}
	if err != nil {
		t.Fatal(err)
	}
	for i := range s.Candidates {
		if r.AllowDataLoss {
			s.Candidates[i].Skipped = "" // the fake runs need no memory
		}
	}
	return s
}

// recommended returns the store settings of the broker.conf that the answer writes, or nil.
func recommended(t *testing.T, s *Session) map[string]string {
	t.Helper()
	text, err := s.Answer()
	if err != nil {
		t.Fatal(err)
	}
	t.Log(text)
	if s.Spent > s.Budget {
		t.Errorf("spent %s of %s", s.Spent, s.Budget)
	}
	err = filepath.WalkDir(s.Dir(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		info, _ := e.Info()
		if strings.Contains(string(data), secret) && (e.Name() != "broker.conf" || info.Mode().Perm() != 0o600) {
			t.Errorf("%s reveals the secret", path)
		}
		return err
	})
	if original, _ := os.ReadFile(s.Conf); err != nil || string(original) != conf {
		t.Fatalf("the original is now %q; %v", original, err)
	}
	f, err := brokerconf.Load(filepath.Join(s.Dir(), "broker.conf"))
	if err != nil {
		return nil
	}
	return f.Broker(brokerconf.V5)
}

func TestSession_WeakensDurabilityOnlyIfAllowed(t *testing.T) {
	for allow, want := range map[bool]string{false: "flushIntervalCommitLog", true: "transientStorePoolEnable"} {
		s := newSession(t, Request{Budget: 20 * time.Minute, AllowDataLoss: allow})
		f := fakeLab{factor: map[string]float64{"pool": 3, "flush-sooner": 2}}
		if err := f.run(t, s); err != nil {
			t.Fatal(err)
		}
		if got := recommended(t, s); len(got) != 1 || got[want] == "" {
			t.Errorf("allow %t: recommended %v, want only %s", allow, got, want)
		}
	}
}

// opening runs a search and returns the first paragraph of its answer, on one line.
func opening(t *testing.T, s *Session, f *fakeLab) string {
	t.Helper()
	if err := f.run(t, s); err != nil {
		t.Fatal(err)
	}
	text, err := s.Answer()
	if err != nil {
		t.Fatal(err)
	}
	t.Log(text)
	first, _, _ := strings.Cut(text, "\n\n")
	return strings.Join(strings.Fields(first), " ")
}

func TestSession_BeginsWithTheRejectionsAndTheRepair(t *testing.T) {
	s := newSession(t, Request{Budget: 15 * time.Minute, Conf: writeConf(t, "sendThreadPoolQueueCapacity=8\nflushDiskType=SYNC_FLUSH")})
	got := opening(t, s, &fakeLab{factor: map[string]float64{"default-limits": 2}})
	for _, want := range []string{"TIMEOUT_CLEAN_QUEUE", "sendThreadPoolQueueCapacity=10000", "waiting"} {
		if !strings.Contains(got, want) {
			t.Errorf("the answer begins without %q: %s", want, got)
		}
	}
	if !s.Workload.Sync {
		t.Error("the workload does not follow flushDiskType")
	}
}

func TestSession_TriesAFasterDiskIfTheDiskIsTheLimit(t *testing.T) {
	for _, c := range []struct {
		disk, faster      string
		diskBound, noRoot bool
	}{
		{disk: "gp3"},
		{disk: "gp3", diskBound: true, faster: "iops=12000,rate=500MiB/s,latency=1ms"},
		{disk: "hdd,fs=xfs", diskBound: true, faster: "rate=600MiB/s,latency=500µs,seek=2ms,fs=xfs"},
		{diskBound: true, faster: "iops=12000,rate=800MiB/s,latency=100µs"},
		{diskBound: true, noRoot: true},
	} {
		s := newSession(t, Request{Budget: 14 * time.Minute, Disk: c.disk})
		f := fakeLab{factor: map[string]float64{fasterDisk: 3}, diskBound: c.diskBound, noRoot: c.noRoot}
		got := opening(t, s, &f)
		for _, spec := range f.specs {
			want := c.disk
			if spec.Configs[0].Name == fasterDisk {
				want = c.faster
			}
			if used := strings.Join(spec.Disks, " "); used != want && !c.noRoot {
				t.Errorf("%+v: study %s ran on %q, want %q", c, spec.Name, used, want)
			}
		}
		trials := s.trialsOf(fasterDisk)
		if len(trials) > 0 != c.diskBound || s.Selected == fasterDisk || s.Confirmation == "" {
			t.Errorf("%+v: got %d runs on a faster disk, and the confirmation %q of %q", c, len(trials), s.Confirmation, s.Selected)
		}
		if c.faster != "" && (!strings.Contains(got, c.faster) || !strings.Contains(got, ratesText(trials))) {
			t.Errorf("%+v: the answer begins without the faster disk and its rates: %s", c, got)
		}
	}
}

func TestSession_UsesOneLadderAndNewRunsForTheConfirmation(t *testing.T) {
	s, f := newSession(t, Request{Budget: 20 * time.Minute}), fakeLab{}
	if err := f.run(t, s); err != nil {
		t.Fatal(err)
	}
	if got := recommended(t, s); got != nil || s.Confirmation == "" {
		t.Errorf("recommended %v after the confirmation %q, want a confirmation without a gain", got, s.Confirmation)
	}
	seeds := map[uint64]bool{}
	for i, spec := range f.specs {
		w := spec.Workload
		if w.NeedsLadder() != (i == 0) || i > 0 && !slices.Equal(w.Rate, ladderAround(s.Trials[0].Rate.Value)) {
			t.Errorf("study %s has the rates %v, want only the first study to fit a ladder", spec.Name, w.Rate)
		}
		for block := range uint64(spec.Blocks) {
			if seeds[spec.Seed+block] {
				t.Errorf("study %s repeats a seed", spec.Name)
			}
			seeds[spec.Seed+block] = true
		}
	}
}

func TestSession_DoesNotRecommendAWorseCandidate(t *testing.T) {
	s := newSession(t, Request{Budget: 14 * time.Minute})
	if err := (&fakeLab{factor: map[string]float64{current: 3}}).run(t, s); err != nil {
		t.Fatal(err)
	}
	if got := recommended(t, s); got != nil || s.Confirmation == "" {
		t.Errorf("selected %q and recommended %v", s.Selected, got)
	}
}

func TestSession_DoesNotRecommendACandidateThatRunsOutOfMemory(t *testing.T) {
	for _, stage := range []string{"screen", "confirm"} {
		s := newSession(t, Request{Budget: 20 * time.Minute})
		f := fakeLab{
			factor: map[string]float64{"flush-sooner": 2},
			crash:  func(study, config string) bool { return strings.HasPrefix(study, stage) && config == "flush-sooner" },
		}
		if err := f.run(t, s); err != nil {
			t.Fatal(err)
		}
		if got := recommended(t, s); got != nil || (s.Selected == "flush-sooner") != (stage == "confirm") {
			t.Errorf("%s: selected %s and recommended %v", stage, s.Selected, got)
		}
	}
}

func TestSession_ResumesWithoutRepeatingRuns(t *testing.T) {
	s := newSession(t, Request{Budget: 20 * time.Minute})
	f := fakeLab{factor: map[string]float64{"write-path": 2}}
	for _, f.stopAt = range []int{3, 16} { // during screening and during the confirmation
		if err := f.run(t, s); !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want an interruption", err)
		}
		if got := recommended(t, s); got != nil {
			t.Errorf("recommended %v before the confirmation was complete", got)
		}
		var err error
		if s, err = Open(s.Dir()); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.run(t, s); err != nil {
		t.Fatal(err)
	}
	if want := len(s.Trials) + 2*s.Blocks + 2; f.runs != want {
		t.Errorf("launched %d runs, want %d", f.runs, want)
	}
	if got := recommended(t, s); got["writeWithoutMmap"] != "true" {
		t.Errorf("recommended %v", got)
	}
}

func TestSession_StopsEarlyIfNoConfirmationFits(t *testing.T) {
	s, f := newSession(t, Request{Budget: 8 * time.Minute}), fakeLab{}
	var short BudgetError
	if err := f.run(t, s); !errors.As(err, &short) || f.runs != 2 {
		t.Fatalf("got %v after %d runs, want a BudgetError after two", err, f.runs)
	}
	s.Budget = short.Need
	if err := f.run(t, s); err != nil || s.Confirmation == "" {
		t.Errorf("the suggested budget of %s confirmed nothing: %v", short.Need, err)
	}
}

func TestSession_RejectsTheDirectoryOfACommitLog(t *testing.T) {
	store := t.TempDir()
	log := filepath.Join(store, "commitlog")
	if err := errors.Join(os.Mkdir(log, 0o777), os.WriteFile(filepath.Join(log, strings.Repeat("0", 20)), nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	for dir, allowed := range map[string]bool{log: false, filepath.Join(log, "tune"): false, filepath.Join(store, "tune"): true} {
		_, err := New(Request{Base: "tuned", Stores: dir, Workload: tiny(t)}, t.TempDir())
		if (err == nil) != allowed {
			t.Errorf("%s: got %v, want allowed = %t", dir, err, allowed)
		}
	}
}

func TestEngineCandidates_AreValidAndChangeSomething(t *testing.T) {
	s := newSession(t, Request{Base: "tuned"})
	for _, c := range s.Candidates {
		if _, err := s.engineOptions(c.Set); err != nil || c.Set["populate"] == "window" {
			t.Errorf("%s: got the error %v, want a valid change of tuned", c, err)
		}
	}
	if len(s.Candidates) == 0 {
		t.Error("got no candidate")
	}
}

func TestRunningBroker_DistinguishesDisksAndPrograms(t *testing.T) {
	proc := fstest.MapFS{
		"locks":     {Data: []byte("1: POSIX  ADVISORY  WRITE 7 fe:01:1234 0 0\n")},
		"7/cmdline": {Data: []byte("java\x00org.apache.rocketmq.broker.BrokerStartup\x00")},
	}
	if same, other := runningBroker(proc, "fe:01"), runningBroker(proc, "08:00"); same == "" || other == "" || same == other {
		t.Errorf("on the same disk: %q; on another: %q", same, other)
	}
	proc["7/cmdline"].Data = []byte("java\x00org.apache.rocketmq.namesrv.NamesrvStartup\x00")
	proc["8/cmdline"] = &fstest.MapFile{Data: []byte("sh\x00runbroker.sh\x00org.apache.rocketmq.broker.BrokerStartup\x00")}
	if got := runningBroker(proc, "fe:01"); got != "" {
		t.Errorf("got %q for a name server and a script", got)
	}
}

func TestHunks_NumberReplacedAndAppendedLines(t *testing.T) {
	const want = "@@ -1,2 +1,1 @@\n-a\n-b\n+x\n@@ -3,0 +3,1 @@\n+y\n"
	if got := hunks("a\nb\nc\n", "x\nc\ny\n"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
