package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// These tests cover how the cleaner handles real files: modification times, files that cannot be
// removed, and the limit on files waiting to be unmapped. Package retention tests the policy.

// defaultThresholds returns o with the default thresholds of disk usage, for the given fake disk.
func defaultThresholds(o Options, disk *fakeDisk) Options {
	o = withDiskUsage(o, disk.usage)
	o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 75, 0, 0
	return o
}

// thresholds is like defaultThresholds, but with RocketMQ's forced deletion.
func thresholds(o Options, disk *fakeDisk) Options {
	o = defaultThresholds(o, disk)
	o.DiskCleanForciblyPercent = 85
	return o
}

// touch sets the modification time of every log file of a store.
func touch(t testing.TB, dir string, at time.Time) {
	t.Helper()
	for _, name := range names(t, storedir.Layout(dir).CommitLogDir()) {
		if err := os.Chtimes(filepath.Join(storedir.Layout(dir).CommitLogDir(), name), at, at); err != nil {
			t.Fatal(err)
		}
	}
}

// fileTime returns the modification time of the first log file of a store.
func fileTime(t testing.TB, s *Store) time.Time {
	t.Helper()
	info, err := os.Stat(filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(logOf(s).MinOffset())))
	if err != nil {
		t.Fatal(err)
	}
	return info.ModTime()
}

// A file's modification time is unreliable after writes through a mapping and after a copy
// (apache/rocketmq#1948), so retention uses store times. Files with recent records are kept even if
// their modification time is 100 h old. Files with 100 h old records are deleted even if their
// modification time is recent.
func TestRetention_IgnoresFileModificationTimes(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 6)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	old := time.Now().Add(-100 * hour)
	touch(t, dirOf(s), old)
	s = openStore(t, dirOf(s), thresholds(s.Options(), &fakeDisk{percent: 80}))
	if got := fileTime(t, s); got.Unix() != old.Unix() {
		t.Fatalf("the first file has modification time %v, want %v", got, old)
	}
	if logOf(s).MinOffset() != 0 {
		t.Errorf("Open deleted unexpired records: the log begins at %d", logOf(s).MinOffset())
	}
	if n := pass(t, s, time.Now()); n != 0 {
		t.Errorf("%d files with unexpired records were deleted", n)
	}
	later := time.Now().Add(100 * hour)
	touch(t, dirOf(s), later.Add(-time.Minute))
	if n, want := pass(t, s, later), int64(5); n != want {
		t.Errorf("%d files with expired records were deleted, want %d", n, want)
	}
}

// storedAt gives the record at a log offset of a closed store another store time.
func storedAt(t testing.TB, dir string, fileBytes, offset, ms int64) {
	t.Helper()
	patch(t, dir, fileBytes, offset, func(b []byte) {
		rec, err := message.Decode(slices.Clone(b))
		noErrors(t, err)
		m := rec.Message()
		plan, err := message.Prepare(&m, message.Limits{AppendCRC: rec.CRCRequired})
		noErrors(t, err)
		plan.Encode(b[:rec.Size], &m, rec.QueueOffset, offset, ms)
	})
}

// In redpanda-data/redpanda#9820 one timestamp far in the future stopped deletion forever. Here
// such a file expires by the next plausible store time, or else by its modification time, and one
// warning per file reports the uncertain age.
func TestRetention_DeletesFilesWithFutureStoreTimes(t *testing.T) {
	t.Parallel()
	const size = 16 << 10
	s, _ := storeForRetention(t, Options{CommitLogFileBytes: size, FileReserved: hour}, 8)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	dir, future := dirOf(s), time.Now().Add(10*365*24*hour).UnixMilli()
	for _, file := range []int64{2, 5, 6, 7} { // no store time after file 4 is plausible
		storedAt(t, dir, size, file*size, future)
	}
	log := &warnings{}
	o := thresholds(s.Options(), &fakeDisk{percent: 80})
	o.Logger = log.logger()
	s = openStore(t, dir, o)
	doubts := func(file int64) int {
		return log.count("is uncertain", filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(file*size)))
	}
	later := time.Now().Add(2 * hour)
	touch(t, dir, later)
	if n := pass(t, s, later); n != 4 {
		t.Errorf("%d files were deleted, want those before file 4, whose modification time is recent", n)
	}
	if n := pass(t, s, later.Add(30*time.Minute)); n != 0 {
		t.Errorf("%d files were deleted before they expired", n)
	}
	if n := pass(t, s, later.Add(61*time.Minute)); n != 3 {
		t.Errorf("%d files were deleted by modification time, want all but the last", n)
	}
	for file, want := range []int{0, 1, 0, 0, 1, 1, 1, 0} {
		if got := doubts(int64(file)); got != want {
			t.Errorf("the age of file %d was reported as uncertain %d times, want %d:\n%s", file, got, want, log)
		}
	}
}

// keepsFirstFile is a fault rule that fails the removal of the first log file.
func keepsFirstFile(op mmaptest.Op, path string) error {
	firstLogFile := filepath.Base(path) == segment.FileName(0) && filepath.Base(filepath.Dir(path)) == "commitlog"
	if op == mmaptest.OpRemove && firstLogFile {
		return &os.PathError{Op: "remove", Path: path, Err: os.ErrPermission}
	}
	return nil
}

// A store opens with a warning if an expired file cannot be deleted (compare
// prometheus/prometheus#10015). The file is excluded from the log and deleted as soon as possible.
func TestOpen_SucceedsIfAnExpiredFileCannotBeDeleted(t *testing.T) {
	for _, killed := range []bool{false, true} {
		s, _ := storeForRetention(t, Options{}, 6)
		dir, size := dirOf(s), s.Options().CommitLogFileBytes
		if killed {
			noErrors(t, partsOf(s).QueueFlusher.SyncAll()) // Open keeps the files that the queues may need
			eventually(t, "the checkpoint", func() bool { return checkpointNow(t, s).Positions.QueuesDurable > 5*size })
			dir = kill(t, s)
		} else if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		log := &warnings{}
		o := thresholds(s.Options(), &fakeDisk{percent: 80})
		o.FileReserved = time.Millisecond
		o = withDisk(o, disk)
		o.Logger = log.logger()
		expire(t)
		disk.SetRule(keepsFirstFile)
		again := openStore(t, dir, o)
		warning := "an expired commit log file cannot be deleted"
		n := log.count(warning, "80", os.ErrPermission.Error(), segment.FileName(0))
		if n != 1 {
			t.Errorf("killed %v: logged %d times, want once:\n%s", killed, n, log)
		}
		if logOf(again).MinOffset() != size {
			t.Errorf("killed %v: the log begins at %d, want %d", killed, logOf(again).MinOffset(), size)
		}
		if _, err := again.At(0); !errors.Is(err, ErrNotFound) {
			t.Errorf("killed %v: read from the file that awaits deletion: %v", killed, err)
		}
		put(t, again, newMessage("t", 0, "writable"))
		dispatched(t, again)
		disk.SetRule(nil)
		pass(t, again, time.Now().Add(10*time.Minute))
		if left := logOf(again).LastFileEnd() - logOf(again).MinOffset(); left != size {
			t.Errorf("killed %v: %d files are left, want one", killed, left/size)
		}
		checkNames(t, again)
		if err := again.Close(); err != nil {
			t.Fatal(err)
		}
		verified(t, again)
	}
}

func TestRetention_ReportsADeletionThatFailsWhileTheStoreCloses(t *testing.T) {
	t.Parallel()
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	s, _ := storeForRetention(t, withDisk(thresholds(Options{}, &fakeDisk{percent: 80}), disk), 3)
	cleaner := partsOf(s).Cleaner
	closed := make(chan error, 1)
	disk.SetRule(func(op mmaptest.Op, path string) error {
		err := keepsFirstFile(op, path)
		if err != nil {
			disk.SetRule(nil)
			go func() { closed <- s.Close() }()
			eventually(t, "Close has begun", func() bool { return errors.Is(s.Flush(), ErrClosing) })
		}
		return err
	})
	later := time.Now().Add(100 * hour)
	err := cleaner.RunPass(later)
	if !errors.Is(err, os.ErrPermission) || errors.Is(err, ErrClosing) {
		t.Fatalf("got %v, want only the error of the deletion", err)
	}
	noErrors(t, <-closed)

	again := openStore(t, dirOf(s), s.Options())
	stopService(again, "clean")
	pass(t, again, later)
	if logOf(again).MinOffset() == 0 {
		t.Error("the file was not deleted after the next Open")
	}
}

// In OpenHFT/Chronicle-Queue#457 files waiting to be unmapped in the background piled up, each with
// a mapping and a descriptor. Here deletion pauses at a limit, however full the disk is, and
// resumes once the files are unmapped.
func TestRetention_BoundsFilesWaitingToBeUnmapped(t *testing.T) {
	const files = retention.MaxUnfreedFiles + 10
	goOn := make(chan struct{})
	release := sync.OnceFunc(func() { close(goOn) })
	defer release()
	disk := &fakeDisk{percent: 50}
	o := thresholds(Options{CommitLogFileBytes: 4 << 10, FileReserved: time.Millisecond}, disk)
	o.OnDestroy = func(step DestroyPhase) {
		if step.Name == segment.PhaseUnmap { // called by the reaper goroutine
			<-goOn
		}
	}
	s, _ := storeForRetention(t, o, files)
	expire(t)
	disk.set(99, nil)
	for range files {
		v, err := holdRecord(s, logOf(s).MinOffset()) // a reader leaves the file to the reaper
		if err != nil {
			t.Fatal(err)
		}
		_, err = partsOf(s).Cleaner.Step(time.Now()) // deletes one file, urgently
		v.Release()
		noErrors(t, err)
	}
	if deleted := logOf(s).Snapshot().RetiredFiles; deleted != retention.MaxUnfreedFiles {
		t.Errorf("%d files were deleted, want %d", deleted, retention.MaxUnfreedFiles)
	}
	if d, err := s.DeleteExpired(); d.Files != 0 || err != nil {
		t.Errorf("DeleteExpired: %+v, %v", d, err)
	}
	if n := s.Snapshot().Retention.ReaperBacklog; n != retention.MaxUnfreedFiles {
		t.Errorf("%d files wait to be unmapped, want %d", n, retention.MaxUnfreedFiles)
	}
	release()
	eventually(t, "all files but the last are deleted", func() bool {
		pass(t, s, time.Now())
		return logOf(s).LastFileEnd()-logOf(s).MinOffset() == s.Options().CommitLogFileBytes
	})
}

func TestAt_FindsNothingBelowTheMinimumWhileAFileIsUnlinked(t *testing.T) {
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	s := withUnsyncedQueues(t, small(withDisk(Options{FileReserved: time.Millisecond}, disk)), 0)
	first, unlinked := logOf(s).FileStates(1)[0], false
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpRemove && path == first.Path {
			unlinked = true
			v, err := s.At(first.Base)
			v.Release()
			if logOf(s).MinOffset() > first.Base && !errors.Is(err, ErrNotFound) {
				t.Errorf("the log starts at %d, and At(%d) returned %v", logOf(s).MinOffset(), first.Base, err)
			}
		}
		return nil
	})
	defer disk.SetRule(nil)
	if _, err := s.DeleteExpired(); err != nil || !unlinked {
		t.Errorf("unlinked %v, error %v", unlinked, err)
	}
}
