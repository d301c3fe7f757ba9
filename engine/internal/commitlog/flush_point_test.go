package commitlog

import (
	"testing"
	"testing/synctest"
	"time"
)

// appendAndStep appends a record, and then runs the flusher once. It returns the record's position.
func appendAndStep(t *testing.T, l *Log, bodyBytes int) Position {
	t.Helper()
	time.Sleep(time.Millisecond)
	pos := mustAppend(t, l, bodyBytes)
	step(t, l.services.Flush)
	return pos
}

func step(t *testing.T, services ...Background) {
	t.Helper()
	for _, s := range services {
		if _, err := s.Service.Step(time.Now()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFlush_CoversAFinishedStrideAtOnceAndTheRestWithinTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, func(o *Options) { o.Files.FileBytes, o.FlushInterval = 4*StrideBytes, time.Second })
		first := appendAndStep(t, l, StrideBytes*3/4)
		if l.Flushed() != 0 {
			t.Errorf("flushed to %d within the first stride", l.Flushed())
		}
		second := appendAndStep(t, l, StrideBytes/2)
		if l.Flushed() != first.End() || l.DurableMs() > second.StoreTimestamp {
			t.Errorf("flushed to %d as of %d, want all of %+v and none of %+v", l.Flushed(), l.DurableMs(), first, second)
		}
		time.Sleep(l.opt.FlushInterval)
		step(t, l.services.Flush)
		if l.Flushed() != second.End() {
			t.Errorf("after the writer has stopped, the log is flushed to %d, want %d", l.Flushed(), second.End())
		}
	})
}

// slowCheckpoint makes each flush take that long.
type slowCheckpoint time.Duration

func (c slowCheckpoint) NoteLogDurable(int64) error {
	time.Sleep(time.Duration(c))
	return nil
}

func TestFlush_LetsASlowDiskRestBetweenStrides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const flushTime = 20 * time.Millisecond
		l, _ := newLog(t, func(o *Options) {
			o.Files.FileBytes, o.FlushInterval, o.Checkpoint = 4*StrideBytes, time.Second, slowCheckpoint(flushTime)
		})
		var ends [3]int64
		for i := range ends {
			ends[i] = appendAndStep(t, l, StrideBytes*3/4).End()
		}
		if l.Flushed() != ends[0] {
			t.Errorf("flushed to %d without a rest, want %d", l.Flushed(), ends[0])
		}
		time.Sleep(flushSpacing * flushTime)
		step(t, l.services.Flush)
		if l.Flushed() != ends[1] {
			t.Errorf("flushed to %d after a rest, want %d", l.Flushed(), ends[1])
		}
	})
}
