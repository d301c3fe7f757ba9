package scenario

import (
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
	if _, err := q.DeleteBefore(logOf(s).Committed(), time.Now()); err != nil {
		t.Fatal(err)
	}
	if left := usedBytes(t, q.Dir()); grown <= before || left >= grown {
		t.Errorf("an idle queue uses %d bytes, previously %d and %d; want it to free blocks", left, grown, before)
	}
}

// When blocks are allocated on demand, a full disk causes an error and never SIGBUS. Queues and
// index resume once space is freed, and lose nothing.
func TestQueuesAndIndex_ResumeAfterAFullDisk(t *testing.T) {
	skipIfShort(t)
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
	for i := range 5000 {
		put(t, s, keyedMessage(fmt.Sprint("t", i%3), "", fmt.Sprint("key-", i), body(i)))
	}
	eventually(t, "the queues are quarantined", func() bool { return len(s.Snapshot().Quarantined) >= 3 })
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	dispatched(t, s)
	eventually(t, "the index has all keys", func() bool { return s.Snapshot().Quarantined == nil })
	checkDerived(t, s)
}
