package scenario

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// Undispatched log files used to hold all file descriptors of the process, which blocked the
// dispatcher forever. The test writes, dispatches and reopens a log with many more files than
// available descriptors.
func TestDispatch_WorksWithMoreLogFilesThanDescriptors(t *testing.T) {
	skipIfShort(t)
	open, err := os.ReadDir("/proc/self/fd")
	var before unix.Rlimit
	if err != nil || unix.Getrlimit(unix.RLIMIT_NOFILE, &before) != nil {
		t.Skip("cannot count the open file descriptors")
	}
	limit := before
	limit.Cur = uint64(len(open) + 60)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	defer unix.Setrlimit(unix.RLIMIT_NOFILE, &before)

	blocked := make(chan struct{})
	unblock := sync.OnceFunc(func() { close(blocked) })
	defer unblock()
	o := small(Options{CommitLogFileBytes: 4096, FlushInterval: time.Millisecond})
	o.OnArrived = func(message.Topic, int32, int64) { <-blocked }
	s := openUnaudited(t, t.TempDir(), o, "the limit is lifted when the test ends")
	for i := range 400 {
		m := keyedMessage(fmt.Sprint("t", i%20), "", fmt.Sprint("key-", i), text(body(i), 3000))
		put(t, s, m)
	}
	unblock()
	dispatched(t, s)
	if quarantined := s.Snapshot().Quarantined; quarantined != nil {
		t.Errorf("quarantined: %v", quarantined)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openUnaudited(t, dirOf(s), o, "as above")
	if got := queryAll(t, s, "t0", "key-0"); len(got) != 1 {
		t.Errorf("found %d messages after the next start, want 1", len(got))
	}
}
