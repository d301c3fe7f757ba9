package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "commitlab/engine"
)

// sharedVolume returns a store with the default thresholds, and the volume that holds it. One log
// file takes 1 % of the volume.
func sharedVolume(t *testing.T) (s *Store, volume string) {
	t.Helper()
	volume = mountMemory(t, "25m")
	return openStore(t, filepath.Join(volume, "store"), small(Options{
		CommitLogFileBytes:       256 << 10,
		CleanInterval:            5 * time.Millisecond,
		DeleteFileInterval:       time.Millisecond,
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
	})), volume
}

// putUntilFull puts messages until one fails, which must be for lack of space.
func putUntilFull(t *testing.T, s *Store) {
	t.Helper()
	m := newMessage("t", 0, text("body", 10_000))
	for range 5000 {
		if _, err := s.Put(m); errors.Is(err, ErrDiskFull) {
			t.Log(err)
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
	t.Fatalf("no put failed, and the log starts at %d", logOf(s).MinOffset())
}

func putsResume(t *testing.T, s *Store) {
	t.Helper()
	eventually(t, "puts are accepted", func() bool {
		_, err := s.Put(newMessage("t", 0, "x"))
		return err == nil
	})
}

// In apache/rocketmq#4042, other programs filled the disk, and consumers missed recent messages.
func TestForcedDeletion_KeepsTheLogIfOthersHoldTheSpace(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	s, volume := sharedVolume(t)
	filler := fillTo(t, s, volume, 88)
	putUntilFull(t, s)
	if used := percentUsed(t, s, volume); used < 89 { // a file that is being created counts as used
		t.Errorf("puts fail at %d %%", used)
	}
	noErrors(t, os.Truncate(filler, 25<<20*86/100))
	putsResume(t, s)
	if start := logOf(s).MinOffset(); start != 0 {
		t.Errorf("the log starts at %d, although no deletion could reach the threshold", start)
	}
}

func TestForcedDeletion_StopsIfHardLinksKeepTheSpace(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	s, volume := sharedVolume(t)
	m := newMessage("t", 0, text("body", 50_000))
	for percentUsed(t, s, volume) < 82 {
		put(t, s, m)
	}
	logDir, backup := layoutOf(s).CommitLogDir(), filepath.Join(volume, "backup")
	noErrors(t, os.Mkdir(backup, 0o755))
	for _, name := range names(t, logDir)[:75] {
		noErrors(t, os.Link(filepath.Join(logDir, name), filepath.Join(backup, name)))
	}
	putUntilFull(t, s)
	if deleted := logOf(s).MinOffset(); deleted > 25<<20/10 {
		t.Errorf("%d bytes were deleted, which is over twice the excess", deleted)
	}

	noErrors(t, os.RemoveAll(backup))
	putsResume(t, s)
	for logOf(s).Appended() < 40<<20 { // forced deletion works again
		put(t, s, m)
	}
}

func TestForcedDeletion_KeepsTheNewestFullFile(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	s, volume := sharedVolume(t)
	fillTo(t, s, volume, 85)
	fileBytes := s.Options().CommitLogFileBytes
	m := newMessage("t", 0, text("body", 10_000))
	for logOf(s).Appended() < 20*fileBytes {
		put(t, s, m)
		dispatched(t, s)
		if start := logOf(s).MinOffset(); start > 0 && logOf(s).Appended()-start < fileBytes {
			t.Fatalf("only the current file is left at %d %%", percentUsed(t, s, volume))
		}
	}
}

func TestForcedDeletion_CountsOnlyQueueFilesOnASeparateVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir, queueVolume := mountMemory(t, "64m"), mountMemory(t, "2m")
	queueDir := filepath.Join(queueVolume, "queues")
	noErrors(t, os.Mkdir(queueDir, 0o755), os.Symlink(queueDir, filepath.Join(dir, "consumequeue")))
	s := openStore(t, dir, small(Options{
		CommitLogFileBytes:       256 << 10,
		ConsumeQueueFileBytes:    20 << 10,
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
	}))
	for range 200 {
		put(t, s, newMessage("t", 0, text("body", 10_000)))
	}
	dispatched(t, s)
	filler := fillTo(t, s, queueVolume, 87)
	if n := pass(t, s, time.Now()); n > 0 {
		t.Errorf("%d log files were deleted, although another program has filled the volume", n)
	}
	noErrors(t, os.Remove(filler))
	for m := newMessage("t", 0, ""); put(t, s, m).QueueOffset < 150_000; { // 3 MB of entries
	}
}

// The error of a rejected put advises reopening the store.
func TestForcedDeletion_PassesHardLinksAfterReopening(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	s, volume := sharedVolume(t)
	m := newMessage("t", 0, text("body", 50_000))
	for percentUsed(t, s, volume) < 82 {
		put(t, s, m)
	}
	logDir := layoutOf(s).CommitLogDir()
	for _, name := range names(t, logDir)[:10] {
		noErrors(t, os.Link(filepath.Join(logDir, name), filepath.Join(volume, name)))
	}
	putUntilFull(t, s)
	noErrors(t, s.Close())
	putsResume(t, openStore(t, dirOf(s), s.Options()))
}
