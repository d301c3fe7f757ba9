package segment

import (
	"sync"
	"testing"
	"time"

	"commitlab/engine/mmap/mmaptest"
)

// newWindow returns a window of two steps over a file of eight steps.
func newWindow(t *testing.T) (*Window, *File, *mmaptest.Heap) {
	t.Helper()
	o, heap := newOptions()
	o.FileBytes, o.PopulateWindowBytes = 8*WindowStepBytes, 2*WindowStepBytes
	q := newQueue(t, o, 0, 1)
	return NewWindow(q), q.Last(), heap
}

// drain calls Step until the window is full and returns the number of bytes populated.
func (w *Window) drain(t *testing.T, now time.Time) (total int) {
	t.Helper()
	for {
		n, err := w.Step(now)
		if err != nil {
			t.Fatal(err)
		}
		if n == 0 {
			return total
		}
		if total += n; n > WindowStepBytes {
			t.Fatalf("one step populated %d bytes", n)
		}
	}
}

func TestWindow_StaysAheadOfTheWriter(t *testing.T) {
	w, f, _ := newWindow(t)
	if n := w.drain(t, start); n != 2*WindowStepBytes {
		t.Errorf("first window: %d bytes", n)
	}
	f.Publish(WindowStepBytes / 2)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("moved by less than a step: %d bytes", n)
	}
	f.Publish(WindowStepBytes / 2)
	if n := w.drain(t, start); n != WindowStepBytes {
		t.Errorf("moved by a step: %d bytes", n)
	}
	f.Publish(4 * WindowStepBytes) // the writer gets two steps ahead of the window
	if n := w.drain(t, start); n != 2*WindowStepBytes || w.Overtaken() != 2*WindowStepBytes {
		t.Errorf("overtaken: %d bytes, %d counted", n, w.Overtaken())
	}
	f.Publish(WindowStepBytes)
	if n := w.drain(t, start); n != WindowStepBytes || w.ahead != f.Size() {
		t.Errorf("at the end of the file: %d bytes, to %d of %d", n, w.ahead, f.Size())
	}
	f.Publish(2 * WindowStepBytes)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("full file: %d bytes", n)
	}
}

// Pages fault again after write-back, so the window periodically repopulates as many bytes as were
// appended since the last refresh.
func TestWindow_RefreshesPages(t *testing.T) {
	w, f, _ := newWindow(t)
	w.drain(t, start)
	f.Publish(WindowStepBytes)
	if n := w.drain(t, start.Add(refreshAfter-1)); n != WindowStepBytes {
		t.Errorf("too early: %d bytes, want the next step alone", n)
	}
	if n := w.drain(t, start.Add(refreshAfter)); n != WindowStepBytes {
		t.Errorf("refreshed %d bytes, want one step", n)
	}
	f.Publish(2 * WindowStepBytes)
	w.drain(t, start.Add(refreshAfter))
	f.Publish(WindowStepBytes)
	w.drain(t, start.Add(refreshAfter))
	if n := w.drain(t, start.Add(2*refreshAfter)); n != 2*WindowStepBytes {
		t.Errorf("refreshed %d bytes after three steps, want the window of two", n)
	}
}

// An idle store once dirtied its whole window every 4 s, writing 16 MiB of zeros to disk each time.
func TestWindow_DoesNotRefreshWhenIdle(t *testing.T) {
	w, f, _ := newWindow(t)
	w.drain(t, start)
	for hour := range time.Duration(24) {
		f.Publish(1024)
		if n := w.drain(t, start.Add(hour*time.Hour)); n != 0 {
			t.Fatalf("%d bytes populated after %d hours with a record each", n, hour)
		}
	}
}

// If populating fails, the window does not retry within the same file.
func TestWindow_GivesUpIfPopulateFails(t *testing.T) {
	w, f, heap := newWindow(t)
	heap.Fail(errInjected, 1000, mmaptest.OpPopulate)
	tries := count(heap, mmaptest.OpPopulate)
	for range 5 {
		w.drain(t, start)
		f.Publish(WindowStepBytes)
	}
	if n := count(heap, mmaptest.OpPopulate) - tries; n != 1 {
		t.Errorf("tried %d times, want once", n)
	}
}

func TestWindow_IsIdleOnAnEmptyQueue(t *testing.T) {
	o, _ := newOptions()
	w := NewWindow(newQueue(t, o, 0, 0))
	if n := w.drain(t, start); n != 0 {
		t.Errorf("%d bytes of nothing", n)
	}
}

func TestWindow_IsLowWhenHalfUsed(t *testing.T) {
	w, f, _ := newWindow(t)
	w.drain(t, start)
	if w.Low(WindowStepBytes) || !w.Low(WindowStepBytes+1) {
		t.Errorf("low from offset %d on, want half of the window", w.lowAt.Load())
	}
	f.Publish(7 * WindowStepBytes)
	if w.drain(t, start); w.Low(f.Size()+WindowStepBytes) || !w.Low(f.Size()+WindowStepBytes+1) {
		t.Errorf("low from offset %d on, want half of the next file's first window", w.lowAt.Load())
	}
}

// Two threads together populate every step exactly once.
func TestWindow_SharesStepsBetweenThreads(t *testing.T) {
	w, f, _ := newWindow(t)
	for range 4 {
		var threads sync.WaitGroup
		for range 2 {
			threads.Go(func() { w.drain(t, start) })
		}
		threads.Wait()
		f.Publish(2 * WindowStepBytes)
	}
	if w.Populated() != f.Size() || w.Overtaken() != 0 {
		t.Errorf("%d of %d bytes populated, %d overtaken", w.Populated(), f.Size(), w.Overtaken())
	}
}
