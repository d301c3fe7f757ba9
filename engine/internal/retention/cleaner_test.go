package retention

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// A fakeStore is a log with its dispatcher, its delayed messages and its disk. A file takes 1 % of
// the disk.
type fakeStore struct {
	files                               []commitlog.FileState
	deleted                             int
	flushed, dispatched, deliveredBelow int64
	delayed                             []int64 // log offsets of the waiting messages
	percent                             int
	flushErr, usageErr                  error
}

func (s *fakeStore) MinOffset() int64         { return s.files[0].Base }
func (s *fakeStore) LastFileEnd() int64       { return s.files[len(s.files)-1].End }
func (s *fakeStore) Appended() int64          { return s.LastFileEnd() - 1 }
func (s *fakeStore) Flushed() int64           { return s.flushed }
func (s *fakeStore) Flush() error             { return s.flushErr }
func (s *fakeStore) FilesAwaitingReaper() int { return 0 }
func (s *fakeStore) CompleteBelow() int64     { return s.dispatched }
func (s *fakeStore) BlockedBefore(int64) bool { return false }
func (s *fakeStore) DeleteTopic(string) error { return nil }
func (s *fakeStore) PruneDeletions() error    { return nil }
func (s *fakeStore) DeliveredBelow() int64    { return s.deliveredBelow }
func (s *fakeStore) SyncAll() error           { return nil }

func (s *fakeStore) Durable() *consumequeue.DurableEntries { return nil }
func (s *fakeStore) CloseOldestToReaders() bool            { return false }
func (s *fakeStore) ContinueDeletions() error              { return nil }

func (s *fakeStore) HeldFiles() int { return 0 }

func (s *fakeStore) FileStates(limit int) []commitlog.FileState {
	return s.files[:min(limit, len(s.files))]
}

func (s *fakeStore) DeleteOldest(int64) (bool, error) {
	s.files = s.files[1:]
	s.deleted++
	s.percent--
	return true, nil
}

func (s *fakeStore) OldestUndelivered(logStart int64) (int64, bool) {
	if i, _ := slices.BinarySearch(s.delayed, logStart); i < len(s.delayed) {
		return s.delayed[i], true
	}
	return 0, false
}

func (s *fakeStore) CountWaiting(from, to int64) (messages, earliestDueMs int64) {
	first, _ := slices.BinarySearch(s.delayed, from)
	end, _ := slices.BinarySearch(s.delayed, to)
	return int64(end - first), 0
}

func (s *fakeStore) usage(string) (fsutil.DiskUsage, error) {
	free := uint64(100-s.percent) * planFile
	return fsutil.DiskUsage{Total: 100 * planFile, Free: free, Available: free}, s.usageErr
}

// newFakeStore returns a flushed and dispatched log on a disk that is half full.
func newFakeStore(files []commitlog.FileState) *fakeStore {
	s := &fakeStore{files: files, percent: 50}
	s.flushed, s.dispatched = s.Appended(), s.Appended()
	return s
}

func (s *fakeStore) config(t *testing.T, p Policy) Config {
	p.FileBytes = planFile
	logger := slog.New(slog.DiscardHandler)
	queues, err := consumequeue.LoadTable(t.TempDir(),
		consumequeue.Options{Files: segment.Options{FileBytes: consumequeue.EntryBytes}, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(queues.Close)
	disk := NewDiskWatch(p, s.usage, noReserve, "/log")
	return Config{
		Dir: storedir.Layout(t.TempDir()), Log: s, Dispatch: s, Delivery: s, Queues: queues, Disk: disk, Logger: logger,
		Admission: NewAdmission(AdmissionConfig{Policy: p, Disk: disk, WakeCleaner: func() {}}),
		Reaper:    segment.NewReaper(segment.ReaperOptions{Wake: func() {}}),
		Policy:    p, PassInterval: 10 * time.Second, Pause: 100 * time.Millisecond,
	}
}

func (s *fakeStore) cleaner(t *testing.T, p Policy) *Cleaner {
	cfg := s.config(t, p)
	return NewCleaner(cfg, NewQueueEnds(cfg.Dir, s, cfg.Queues, s, QueueEndsState{}))
}

// expiredFiles returns files that have expired a moment ago, so they have missed no deletion hour.
// It must run on a simulated clock, which starts on the hour.
func expiredFiles(n int) []commitlog.FileState {
	for time.Sleep(time.Minute); defaults.DeleteHours.Contains(time.Now()); {
		time.Sleep(hour)
	}
	return same(time.Now(), n, defaults.FileReserved)
}

// In alibaba/rocketmq#368 producers timed out every day when all expired files were deleted in a
// row. Here the cleaner pauses after each file and waits for the next pass after each batch.
func TestCleaner_PausesBetweenFiles(t *testing.T) {
	s := newFakeStore(same(time.Now(), 30, 0))
	c := s.cleaner(t, defaults)
	s.files = same(four, 30, 2*defaults.FileReserved) // they expire after Open
	var got, want []time.Duration
	for passed := time.Duration(0); passed < 3*c.cfg.PassInterval; passed += c.cfg.Pause / 10 {
		if _, err := c.Step(four.Add(passed)); err != nil {
			t.Fatal(err)
		}
		for len(got) < s.deleted {
			got = append(got, passed)
		}
	}
	for i := range 29 {
		passes, pauses := i/defaults.FilesPerPass, i%defaults.FilesPerPass
		want = append(want, time.Duration(passes)*c.cfg.PassInterval+time.Duration(pauses)*c.cfg.Pause)
	}
	if !slices.Equal(got, want) {
		t.Errorf("files were deleted after %v, want %v", got, want)
	}
}

func TestDeleteExpired_StopsAfterItsLimitOfBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := defaults
		p.FilesPerPass = 2
		c := newFakeStore(expiredFiles(2*maxManualBatches+10)).cleaner(t, p)
		for _, want := range []int{2 * maxManualBatches, 9, 0} {
			if got, err := c.DeleteExpired(); got != want || err != nil {
				t.Errorf("deleted %d files, %v; want %d", got, err, want)
			}
		}
	})
}

func TestDeleteExpired_KeepsWhatIsNotSafeElsewhere(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fakeStore)
		want   int
	}{
		"unflushed":    {func(s *fakeStore) { s.flushed = 2*planFile - 1 }, 1},
		"undispatched": {func(s *fakeStore) { s.dispatched = 2 * planFile }, 2},
		"unflushed delivery": {func(s *fakeStore) {
			s.flushed, s.deliveredBelow, s.flushErr = s.Appended()-1, s.Appended(), errNoDisk
		}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newFakeStore(expiredFiles(5))
			c.change(s)
			if got, err := s.cleaner(t, defaults).DeleteExpired(); got != c.want || !errors.Is(err, s.flushErr) {
				t.Errorf("%s: deleted %d files, %v; want %d, %v", name, got, err, c.want, s.flushErr)
			}
		})
	}
}

func TestCleaner_ExceedsMaxLogBytesForDelayedMessagesUnlessTheDiskIsFull(t *testing.T) {
	p := defaults
	p.MaxLogBytes = 1
	for percent, want := range map[int]Stats{
		p.DiskCleanForciblyPercent:     {KeptFiles: 4},
		p.DiskCleanForciblyPercent + 1: {ForcedFiles: 1, LostDelayed: 2},
	} {
		s := newFakeStore(same(time.Now(), 5, 0))
		c := s.cleaner(t, p)
		s.percent, s.delayed = percent, []int64{0, 100}
		if err := c.RunPass(time.Now()); err != nil || c.Stats() != want {
			t.Errorf("at %d %%: got %+v, %v; want %+v", percent, c.Stats(), err, want)
		}
		s.delayed = nil
		if err := c.RunPass(time.Now()); err != nil || len(s.files) > 1 || c.Stats().KeptFiles > 0 {
			t.Errorf("at %d %%, after the delivery: %d files are left, %+v, %v", percent, len(s.files), c.Stats(), err)
		}
	}
}

func TestMakeRoom_StopsAtItsLimitAndTheCleanerContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFakeStore(expiredFiles(40))
		s.percent = 100
		MakeRoom(s.config(t, defaults), 2*planFile)
		if s.deleted != 2 {
			t.Errorf("%d files were deleted before recovery, want 2", s.deleted)
		}
		s.cleaner(t, defaults)
		if s.percent != defaults.DiskMaxUsedPercent {
			t.Errorf("after recovery the disk is %d %% full, want %d %%", s.percent, defaults.DiskMaxUsedPercent)
		}
	})
}

func TestAdmission_DelaysPutsOnlyIfADeletionWillMakeRoom(t *testing.T) {
	for _, force := range []bool{true, false} {
		p := defaults
		if !force {
			p.DiskCleanForciblyPercent = 0
		}
		s := newFakeStore(same(time.Now(), 40, 0))
		s.percent = p.DiskWarningPercent + 1
		a := s.cleaner(t, p).cfg.Admission
		if waits, err := a.MustWait(s.Appended()), a.Rejection(); waits != force || errors.Is(err, ErrDiskFull) == force {
			t.Errorf("forced deletion %v: a put waits: %v, or fails with: %v", force, waits, err)
		}
	}
}
