package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// If undispatched log files held all file descriptors of the process, the dispatcher would block
// forever. The test writes, dispatches and reopens a log with many more files than available
// descriptors.
func TestDispatch_WorksWithMoreLogFilesThanDescriptors(t *testing.T) {
	skipIfShort(t)
	spare, restoreLimit := leaveFewDescriptors(t)
	defer restoreLimit()

	blocked := make(chan struct{})
	unblock := sync.OnceFunc(func() { close(blocked) })
	defer unblock()
	o := small(Options{CommitLogFileBytes: 4096, FlushInterval: time.Millisecond})
	o.OnArrived = func(message.Topic, int32, int64) { <-blocked }
	s := openUnaudited(t, t.TempDir(), o, "the limit is lifted when the test ends")
	for i := range spare + 340 { // each message fills a file
		m := keyedMessage(fmt.Sprint("t", i%20), "", fmt.Sprint("key-", i), text(body(i), 3000))
		put(t, s, m)
	}
	unblock()
	dispatched(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openUnaudited(t, dirOf(s), o, "as above")
	if got := queryAll(t, s, "t0", "key-0"); len(got) != 1 {
		t.Errorf("found %d messages after the next start, want 1", len(got))
	}
}

// A log file holds a descriptor until it is flushed.
func TestPut_WaitsBeforeUnflushedFilesUseUpTheDescriptors(t *testing.T) {
	skipIfShort(t)
	_, restoreLimit := leaveFewDescriptors(t)
	defer restoreLimit()

	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	s := openStore(t, t.TempDir(), small(withMapper(Options{CommitLogFileBytes: 4096}, disk)))
	resume := stall(disk, isSync)
	defer resume()
	m := newMessage("t", 0, text("fills a file", 3000))
	for s.Snapshot().PutWaits.FlushBacklog.Count == 0 {
		_, err := putBriefly(s, m)
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
	resume()
	put(t, s, m)
}

// leaveFewDescriptors lowers the limit on descriptors, and returns how many more can be opened.
// A store expects to get a share of the limit, so that number grows with the descriptors that other
// tests hold.
func leaveFewDescriptors(t *testing.T) (spare int, restore func()) {
	t.Helper()
	open, err := os.ReadDir("/proc/self/fd")
	noErrors(t, err)
	spare = 60 + len(open)/4
	return spare, limitDescriptors(t, uint64(len(open)+spare))
}
