package commitlog

import (
	"bytes"
	"errors"
	"runtime"
	"sync"
	"testing"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// The zeros are always written at the position of the appends, so the two keep meeting.
func TestFolios_NeverOverwriteAnAppend(t *testing.T) {
	t.Run("mapping", func(t *testing.T) { appendAmongZeros(t, noBulkLoad) })
	t.Run("bulk load", func(t *testing.T) { appendAmongZeros(t, 0) })
}

func appendAmongZeros(t *testing.T, bulkLoadFrom int64) {
	l, _ := newLog(t, withFolios)
	l.bulk.from.Store(bulkLoadFrom)
	f := addFile(t, l)
	var zeroing sync.WaitGroup
	zeroing.Go(func() {
		for !f.Full() {
			if err := l.folios.create(f, f.WritePosition()&^(folioBytes-1), 2*folioBytes); err != nil {
				t.Error(err)
			}
			runtime.Gosched()
		}
	})
	all := f.Unwritten()
	for !f.Full() {
		n := min(3*folioBytes+1000, f.Size()-f.WritePosition())
		reserved, err := l.reserve(f, n, nil)
		if err != nil {
			t.Fatal(err)
		}
		copy(reserved, bytes.Repeat([]byte{1}, int(n)))
		runtime.Gosched() // the bytes are written, but not yet published
		if err := l.publish(f, n); err != nil {
			t.Fatal(err)
		}
	}
	zeroing.Wait()
	if at := bytes.IndexByte(all, 0); at >= 0 {
		t.Errorf("byte %d was overwritten", at)
	}
}

func TestAppend_KeepsItsDeadlineWhileAFolioIsWritten(t *testing.T) {
	l, heap := newLog(t, withFolios)
	mustAppend(t, l, 10)
	l.window.Step(start)
	mustAppend(t, l, StrideBytes/2) // a burst, which opens the window
	stalled, resume := make(chan struct{}), make(chan struct{})
	stall := sync.OnceFunc(func() { close(stalled); <-resume })
	heap.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpWrite {
			stall()
		}
		return nil
	})
	var running sync.WaitGroup
	running.Go(func() { l.window.Step(start) })
	<-stalled

	m := newMessage(StrideBytes / 2)
	plan, err := message.Prepare(m, message.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	end, result := l.Appended(), make(chan error, 1)
	running.Go(func() {
		_, err := l.Append([]message.Message{*m}, []message.Plan{plan}, &putwait.Deadline{Timeout: time.Millisecond})
		result <- err
	})
	select {
	case err := <-result:
		if !errors.Is(err, ErrOverloaded) || l.Appended() != end {
			t.Errorf("got %v, and the log has grown by %d bytes", err, l.Appended()-end)
		}
	case <-time.After(10 * time.Second):
		t.Error("the append ignores its deadline")
	}
	close(resume)
	running.Wait()
	mustAppend(t, l, StrideBytes/2)
}
