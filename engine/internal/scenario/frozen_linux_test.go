package scenario

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
)

var freeze = flag.String("freeze", "", "mount point of an unused file system that a test may freeze; needs root")

// The test logs how late the puts return, which is a matter of the machine.
func TestPutContext_ReturnsOnAFrozenFileSystem(t *testing.T) {
	if *freeze == "" {
		t.Skip("needs -freeze")
	}
	for _, fileBytes := range []int64{4 << 20, 1 << 30} {
		dir, err := os.MkdirTemp(*freeze, "store")
		noErrors(t, err)
		s := openUnaudited(t, dir, Options{Flush: FlushSync, CommitLogFileBytes: fileBytes}, "the log is large")
		m := keyedMessage("t", "", "key", text("large", 256<<10))
		put(t, s, m)
		dispatched(t, s)
		// Another process thaws the file system, in case this one hangs.
		thaw := exec.Command("sh", "-c", `timeout 60 cat; fsfreeze --unfreeze "$0"`, *freeze)
		frozen, err := thaw.StdinPipe()
		noErrors(t, err, thaw.Start(), exec.Command("fsfreeze", "--freeze", *freeze).Run())
		var late [16]time.Duration
		var writers sync.WaitGroup
		for i := range late {
			writers.Go(func() {
				for range 20 { // more than the buffers hold
					deadline := time.Now().Add(100 * time.Millisecond)
					ctx, cancel := context.WithDeadline(t.Context(), deadline)
					if _, err := s.PutContext(ctx, m); !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("got %v, want the end of the context", err)
					}
					late[i] = max(late[i], time.Since(deadline))
					cancel()
				}
			})
		}
		writers.Wait()
		t.Logf("files of %d bytes: %d puts were stored, and the latest returned %v after its deadline",
			fileBytes, logOf(s).Snapshot().Appends, slices.Max(late[:]))
		noErrors(t, frozen.Close(), thaw.Wait())
		put(t, s, m)
		noErrors(t, s.Close())
		auditClosed(t, s)
	}
}
