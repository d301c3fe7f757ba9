package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/retention"
)

// percentUsed returns the usage of the file system that holds dir, without the reservations of s.
func percentUsed(t testing.TB, s *Store, dir string) int {
	t.Helper()
	watch := retention.NewDiskWatch(retention.Policy{}, fsutil.Usage, logOf(s).ReservedBytes, layoutOf(s).CommitLogDir(), dir)
	err := watch.Check()
	noErrors(t, err)
	return watch.UsedPercent()
}

// fillTo grows a file until the file system of dir reaches the given usage, and returns its path.
// It pauses the cleaner of s, which could otherwise delete files as fast as this one grows and run
// out of files to delete.
func fillTo(t testing.TB, s *Store, dir string, percent int) (path string) {
	t.Helper()
	resume := pauseCleaner(s)
	defer resume()
	path = filepath.Join(dir, "filler")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for block := make([]byte, 64<<10); percentUsed(t, s, dir) < percent; {
		if _, err := f.Write(block); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// On a real 64 MiB file system, reclaiming, forced deletion and rejection of puts each start at
// their configured usage and stop when space is freed. The active log file is never deleted, and
// unexpired files are deleted only by force.
func TestRetention_AppliesThresholdsOnARealDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, way := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		t.Run(string(way), func(t *testing.T) {
			t.Parallel()
			dir := mountMemory(t, "64m")
			log := &lines{}
			const size = 1 << 20
			o := small(Options{
				CommitLogFileBytes:       size,
				Destroy:                  way,
				CleanInterval:            5 * time.Millisecond,
				DeleteFileInterval:       2 * time.Millisecond,
				FileReserved:             never,
				DiskMaxUsedPercent:       75,
				DiskCleanForciblyPercent: 85,
				DiskWarningPercent:       90,
			})
			o.Logger = log.logger()
			s := openStore(t, filepath.Join(dir, "store"), o)
			for i := 0; logOf(s).LastFileEnd() < 20*size; i++ {
				put(t, s, newMessage("t", int32(i%4), text(body(i), 10_000)))
			}
			dispatched(t, s)
			quiet := func() { runCleaningSteps(t, s) }

			fillTo(t, s, dir, 83) // above the reclaim threshold, but no file has expired
			quiet()
			if logOf(s).MinOffset() != 0 {
				t.Fatalf("at %d %% disk usage, unexpired files were deleted", percentUsed(t, s, dir))
			}
			put(t, s, newMessage("t", 0, "accepted"))

			filler := fillTo(t, s, dir, 88)
			eventually(t, "disk usage falls to the threshold for forced deletion", func() bool {
				return percentUsed(t, s, dir) <= 85
			})
			quiet()
			after := s.Snapshot()
			got := log.count("deleted by force", "diskCleanForciblyPercent is 85")
			if after.Retention.ForcedFiles == 0 || int64(got) != after.Retention.ForcedFiles {
				t.Errorf("%d files were deleted by force, but %d were logged", after.Retention.ForcedFiles, got)
			}
			if used := percentUsed(t, s, dir); used < 80 {
				t.Errorf("disk usage fell to %d %%: more files were deleted than necessary", used)
			}
			put(t, s, newMessage("t", 0, "accepted"))

			tail := logOf(s).LastFileEnd() - size
			eventually(t, "puts are rejected", func() bool {
				fillTo(t, s, dir, 97) // refill the disk for as long as deletions help
				_, err := s.Put(newMessage("t", 0, "x"))
				return errors.Is(err, ErrDiskFull)
			})
			if logOf(s).LastFileEnd() < tail+size {
				t.Errorf("the active log file was deleted: the log ends at %d", logOf(s).LastFileEnd())
			}
			if got := scan(t, s); len(got) == 0 {
				t.Error("the active log file has no records left")
			}
			if err := os.Remove(filler); err != nil {
				t.Fatal(err)
			}
			eventually(t, "puts are accepted", func() bool {
				_, err := s.Put(newMessage("t", 0, "x"))
				return err == nil
			})
			dispatched(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			verified(t, s)
		})
	}
}

// Above the reclaim threshold, expired files are deleted at any hour, until disk usage is below the
// threshold again.
func TestRetention_ReclaimsExpiredFilesOnARealDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "64m")
	const size = 1 << 20
	s := openStore(t, filepath.Join(dir, "store"), small(Options{
		CommitLogFileBytes: size,
		CleanInterval:      5 * time.Millisecond,
		DeleteFileInterval: 2 * time.Millisecond,
		FileReserved:       time.Millisecond,
		DiskMaxUsedPercent: 75,
		Destroy:            DestroyBlocking,
	}))
	for i := 0; logOf(s).LastFileEnd() < 20*size; i++ {
		put(t, s, newMessage("t", 0, text(body(i), 10_000)))
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	runCleaningSteps(t, s)
	if logOf(s).MinOffset() != 0 {
		t.Fatalf("at %d %% disk usage, files were deleted outside the deletion hour", percentUsed(t, s, dir))
	}
	fillTo(t, s, dir, 80)
	eventually(t, "disk usage falls to the reclaim threshold", func() bool { return percentUsed(t, s, dir) <= 75 })
	runCleaningSteps(t, s)
	if used := percentUsed(t, s, dir); used < 72 || s.Snapshot().Retention.ForcedFiles != 0 {
		t.Errorf("disk usage is %d %%, and %d files were deleted by force", used, s.Snapshot().Retention.ForcedFiles)
	}
}

// In prometheus/prometheus#10015 a store whose disk was full of expired data could never start
// again, because it wrote before it deleted.
func TestOpen_DeletesExpiredFilesOnAFullDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, killed := range []bool{false, true} {
		dir := mountMemory(t, "16m")
		const size = 1 << 20
		o := small(Options{CommitLogFileBytes: size})
		s := openStore(t, filepath.Join(dir, "store"), o)
		for i := 0; logOf(s).LastFileEnd() < 6*size; i++ {
			put(t, s, newMessage("t", int32(i%4), text(body(i), 10_000)))
		}
		dispatched(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if killed {
			if err := layoutOf(s).AbortMarker().Set(); err != nil {
				t.Fatal(err)
			}
		}
		fill(t, dir, 0)
		o.FileReserved = time.Millisecond
		o.DiskMaxUsedPercent = 75
		o.DiskCleanForciblyPercent = 85
		o.DiskWarningPercent = 100
		again := openStore(t, dirOf(s), o)
		if logOf(again).MinOffset() == 0 {
			t.Errorf("killed %v: no file was deleted", killed)
		}
		put(t, again, newMessage("t", 0, "writable"))
		dispatched(t, again)
	}
}

// runCleaningSteps runs ten steps of the disk watch and the cleaner.
func runCleaningSteps(t testing.TB, s *Store) {
	t.Helper()
	for range 10 {
		noErrors(t, partsOf(s).DiskWatch.Check())
		if _, err := partsOf(s).Cleaner.Step(time.Now().Add(s.Options().CleanInterval)); err != nil {
			t.Fatal(err)
		}
	}
}
