package scenario

import (
	"cmp"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/message"
)

// A fakeDisk reports the disk usage that the test sets.
type fakeDisk struct {
	mu      sync.Mutex
	percent int   // guarded by mu
	err     error // guarded by mu
	checks  int   // guarded by mu

	bytesPerPercent uint64 // guarded by mu; 0 means 1 GiB
}

// shrinkTo makes the disk so small that a log file of s takes 1 % of it.
func (d *fakeDisk) shrinkTo(s *Store) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bytesPerPercent = uint64(s.Options().CommitLogFileBytes)
}

func (d *fakeDisk) set(percent int, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.percent, d.err = percent, err
}

func (d *fakeDisk) usage(string) (fsutil.DiskUsage, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.checks++
	unit := cmp.Or(d.bytesPerPercent, 1<<30)
	free := uint64(100-d.percent) * unit
	return fsutil.DiskUsage{Total: 100 * unit, Free: free, Available: free}, d.err
}

// waitForChecks waits until disk usage has been checked n more times.
func (d *fakeDisk) waitForChecks(t testing.TB, n int) {
	t.Helper()
	count := func() int {
		d.mu.Lock()
		defer d.mu.Unlock()
		return d.checks
	}
	enough := count() + n
	eventually(t, "disk usage checks", func() bool { return count() >= enough })
}

var errNoDisk = errors.New("no such disk")

// In apache/rocketmq#4707 one threshold overrode another, so setting it had no effect. Here Open
// logs the effective thresholds, and a rejected put reports the threshold that caused it.
func TestDiskWatch_LogsTheEffectiveLimits(t *testing.T) {
	disk := &fakeDisk{percent: 92}
	log := &lines{}
	o := small(Options{DiskMaxUsedPercent: 99, DiskCleanForciblyPercent: 85, DiskWarningPercent: 90})
	o = withDiskUsage(o, disk.usage)
	o.Logger = log.logger()
	s := openStore(t, scratch(t), o)
	settings := []string{
		"retention", "diskMaxUsedPercent=99", "diskCleanForciblyPercent=85", "diskWarningPercent=90",
		"deleteWhen=04", "fileReserved=72h0m0s",
	}
	if log.count(settings...) != 1 {
		t.Errorf("at the start: %s", log)
	}
	var err error
	eventually(t, "puts are rejected", func() bool {
		_, err = s.Put(newMessage("t", 0, "x"))
		return err != nil
	})
	for _, want := range []string{"92 % full", "diskWarningPercent (90)", layoutOf(s).CommitLogDir()} {
		if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), want) {
			t.Errorf("put returned %q, want ErrDiskFull and %q", err, want)
		}
	}
}

// In alibaba/rocketmq#331 the store stayed read-only after space was freed. In apache/rocketmq#2067
// a disk that could not be measured counted as full. Here all kinds of put are rejected and
// accepted again based on measured disk usage alone.
func TestDiskWatch_RecoversAndIgnoresFailedMeasurements(t *testing.T) {
	t.Parallel()
	disk := &fakeDisk{err: errNoDisk}
	log := &warnings{}
	const size = 16 << 10
	o := small(withDiskUsage(Options{
		CommitLogFileBytes:       size,
		CleanInterval:            2 * time.Millisecond,
		DeleteFileInterval:       time.Millisecond,
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
		DiskWarningPercent:       90,
	}, disk.usage))
	// The queue and the index get one file each. Their old files would be deleted after those of the
	// log, and puts would then wait again for a moment, instead of being rejected.
	o.ConsumeQueueFileBytes, o.IndexItems = 200_000, 20_000
	o.Logger = log.logger()
	s := openStore(t, scratch(t), o)
	for i := range 200 {
		put(t, s, newMessage("t", 0, text(body(i), 500)))
	}
	dispatched(t, s)
	disk.waitForChecks(t, 20)
	if logOf(s).MinOffset() != 0 {
		t.Error("files were deleted, though nothing is known of the disk")
	}
	if n := log.count("measure disk usage", errNoDisk.Error()); n != 1 {
		t.Errorf("logged %d times, want once:\n%s", n, log)
	}
	for range 3 {
		disk.set(95, nil)
		eventually(t, "puts are rejected", func() bool {
			_, err := s.Put(newMessage("t", 0, "x"))
			return errors.Is(err, ErrDiskFull)
		})
		_, err := s.PutBatch([]message.Message{*newMessage("t", 0, "a"), *newMessage("t", 0, "b")})
		if !errors.Is(err, ErrDiskFull) {
			t.Errorf("batch: %v", err)
		}
		if got := s.Snapshot().Retention; got.DiskPercent != 95 || !strings.Contains(got.PutRejection, "95 % full") {
			t.Errorf("snapshot: %+v", got)
		}
		disk.set(50, nil)
		eventually(t, "puts are accepted", func() bool {
			_, err := s.Put(newMessage("t", 0, "x"))
			return err == nil
		})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	verified(t, s)
}
