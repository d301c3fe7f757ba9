package scenario

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
)

// usedBytes returns the disk space allocated to the files and directories below dir.
func usedBytes(t testing.TB, dir string) (bytes int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err == nil {
			bytes += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// In apache/rocketmq#5092 each queue used 6 MB of disk space, so 300 queues with one message each
// used 1.7 GB. Here queues and index use space in proportion to their contents, whether the store
// is open or closed.
func TestQueuesAndIndex_AllocateBlocksOnDemand(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{})
	o.ConsumeQueueFileBytes, o.IndexSlots, o.IndexItems = 0, 0, 0 // the defaults
	s := openUnaudited(t, t.TempDir(), o, "its index files are as large as by default")
	const queues, limit = 300, 32 << 20
	for i := range queues {
		put(t, s, keyedMessage(fmt.Sprint("topic-", i), "", fmt.Sprint("key-", i), body(i)))
	}
	dispatched(t, s)
	used := func(when string) {
		t.Helper()
		if n := usedBytes(t, layoutOf(s).ConsumeQueueDir()) + usedBytes(t, layoutOf(s).IndexDir()); n > limit {
			t.Errorf("%s: %d queues with a message each and their index take %d KiB, want at most %d",
				when, queues, n>>10, limit>>10)
		}
	}
	used("open")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	used("closed")
	s = openUnaudited(t, dirOf(s), o, "as above")
	put(t, s, keyedMessage("topic-0", "", "key-0", body(0)))
	dispatched(t, s)
	used("open again")

	q := partsOf(s).Queues.Get("topic-0", 0)
	before := usedBytes(t, q.Dir())
	for range 1000 {
		put(t, s, newMessage("topic-0", 0, ""))
	}
	dispatched(t, s)
	grown := usedBytes(t, q.Dir())
	if _, err := q.DeleteBefore(logOf(s).Committed()); err != nil {
		t.Fatal(err)
	}
	if left := usedBytes(t, q.Dir()); grown <= before || left >= grown {
		t.Errorf("an idle queue uses %d bytes, previously %d and %d; want it to free blocks", left, grown, before)
	}
}

// When blocks are allocated on demand, a full disk causes an error and never SIGBUS. Queues and
// index resume once space is freed, and lose nothing.
func TestQueuesAndIndex_ResumeAfterAFullDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "16m")
	o := small(Options{CommitLogFileBytes: 4 << 20, IndexSlots: 1000, IndexItems: 10_000})
	o.ConsumeQueueFileBytes = 0 // the default
	s := openStore(t, filepath.Join(dir, "store"), o)
	put(t, s, keyedMessage("t", "", "first", "body"))
	dispatched(t, s)
	eventually(t, "the next file is prepared", func() bool { return s.Snapshot().CommitLog.Prepared })
	filler := fill(t, dir, 0)
	for i := range 500 { // fewer than the backlog at which puts wait
		put(t, s, keyedMessage(fmt.Sprint("t", i%3), "", fmt.Sprint("key-", i), body(i)))
	}
	awaitShortage(t, s)
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	dispatched(t, s)
	checkDerived(t, s)
}

func awaitShortage(t *testing.T, s *Store) {
	t.Helper()
	eventually(t, "dispatch fails", func() bool { return s.Snapshot().Failures["dispatch"] != "" })
	noErrors(t, s.Flush()) // fails if dispatch has stopped
}

// Dispatch waits for blocks and inodes, and retention may delete only what is in the queues.
func TestFullDisk_DoesNotDeadlockDispatchAndRetention(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, missing := range []string{"the last record", "the index", "all records"} {
		t.Run(missing, func(t *testing.T) {
			disk := mountMemory(t, "8m,nr_inodes=300")
			dir, other := filepath.Join(disk, "store"), filepath.Join(disk, "other")
			o := small(Options{
				Replicated: true, CommitLogFileBytes: 64 << 10, IndexSlots: 10, IndexItems: 1000,
				CleanInterval: 5 * time.Millisecond, DeleteFileInterval: time.Millisecond,
				DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85, DiskWarningPercent: 90,
			})
			s := openUnaudited(t, dir, o, "messages wait to be confirmed")
			for i := range 300 {
				put(t, s, keyedMessage("t", "", "key", text(body(i), 10_000)))
			}
			last := put(t, s, keyedMessage("new", "", "key", body(0)))
			if missing != "all records" {
				noErrors(t, s.Confirm(last.PhysicalOffset))
			}
			noErrors(t, s.Close(), os.Mkdir(other, 0o755))
			if missing == "the index" {
				remove(t, layoutOf(s).IndexDir())
			}
			exhaust(t, other)

			s = openStore(t, dir, o)
			noErrors(t, s.Confirm(last.End()))
			if missing == "all records" { // nothing may be deleted, so puts must fail and not wait
				awaitShortage(t, s)
				eventually(t, "puts fail", func() bool {
					_, err := s.Put(newMessage("t", 0, "rejected"))
					return errors.Is(err, ErrDiskFull)
				})
				if start := logOf(s).MinOffset(); start != 0 {
					t.Errorf("undispatched records were deleted up to offset %d", start)
				}
				remove(t, other)
			}
			eventually(t, "puts resume", func() bool {
				_, err := s.Put(newMessage("new", 0, body(1)))
				return err == nil
			})
			noErrors(t, s.Confirm(logOf(s).Appended()))
			dispatched(t, s)
			wantBodies(t, s, "new", 0, 2)
			if found := queryAll(t, s, "new", "key"); len(found) != 1 {
				t.Errorf("found %d messages by key, want 1", len(found))
			}
		})
	}
}

func TestDispatch_ResumesAfterADescriptorShortage(t *testing.T) {
	skipIfShort(t)
	s := openStore(t, scratch(t), small(Options{Replicated: true}))
	p := put(t, s, keyedMessage("t", "", "key", body(0)))
	noErrors(t, s.Flush())
	restore := limitDescriptors(t, 0)
	noErrors(t, s.Confirm(p.End()))
	awaitShortage(t, s)
	restore()
	dispatched(t, s)
	checkDerived(t, s)
}
