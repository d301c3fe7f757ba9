package target

import (
	"io"
	"runtime"
	"testing"
	"time"
)

func TestStart_ProcessOutlivesTheCallersThread(t *testing.T) {
	started := make(chan *Process)
	go func() {
		runtime.LockOSThread() // so that the thread ends with this goroutine
		p, err := Start(Program{Command: []string{"sleep", "0.05"}}, Limits{}, io.Discard)
		if err != nil {
			t.Error(err)
		}
		started <- p
	}()
	p := <-started
	if p == nil {
		return
	}
	if err := p.Stop(time.Minute); err != nil {
		t.Error(err)
	}
}
