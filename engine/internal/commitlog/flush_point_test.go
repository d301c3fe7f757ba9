package commitlog

import (
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/segment"
)

func TestFlush_LeavesOutTheHugePageOfAFastWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, func(o *Options) {
			o.Files.FileBytes, o.Files.WriteAdvice = 4*strideBytes, segment.AdviseHugePage
			o.FlushInterval = 5 * time.Second
		})
		flush := func() {
			if _, err := (&flusher{log: l}).Step(time.Now()); err != nil {
				t.Error(err)
			}
		}
		mustAppend(t, l, 10)
		l.prefaulter.Step(time.Now())
		mustAppend(t, l, strideBytes/2)
		l.prefaulter.Step(time.Now())

		go flush()
		synctest.Wait()
		inFirstPage := mustAppend(t, l, 100).End()
		time.Sleep(5*PulseInterval + PulseInterval/2)
		storedAt := time.Now().UnixMilli()
		end := mustAppend(t, l, strideBytes/2).End()
		time.Sleep(2 * PulseInterval)
		if l.Flushed() != inFirstPage || l.DurableMs() > storedAt {
			t.Errorf("flushed to %d as of %d, want %d as of %d", l.Flushed(), l.DurableMs(), inFirstPage, storedAt)
		}

		flush()
		if l.Flushed() != end {
			t.Errorf("after the writer has stopped, the log is flushed to %d, want %d", l.Flushed(), end)
		}
	})
}
