package segment

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// newWindow returns a window of at most two strides over a file of eight strides. It has seen the
// writer at the time start, so whatever is appended before a Step at that time is a burst.
func newWindow(t *testing.T) (*Window, *File, *mmaptest.Heap) {
	t.Helper()
	o, heap := newOptions()
	o.FileBytes, o.Populate, o.PopulateWindowBytes = 8*StrideBytes, PopulateWindow, 2*StrideBytes
	w := windowOf(t, o, time.Second)
	return w, w.queue.Last(), heap
}

func windowOf(t *testing.T, o *Options, flushEvery time.Duration) *Window {
	t.Helper()
	q := newQueue(t, o, 0, 1)
	w := NewWindow(q, NewPrealloc(q.Dir(), o, func() {}), flushEvery)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("%d bytes populated before the first append", n)
	}
	return w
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
		if total += n; n > StrideBytes {
			t.Fatalf("one stride populated %d bytes", n)
		}
	}
}

func TestWindow_StaysAheadOfTheWriter(t *testing.T) {
	w, f, _ := newWindow(t)
	f.Publish(StrideBytes / 2)
	if n := w.drain(t, start); n != 2*StrideBytes {
		t.Errorf("first window: %d bytes", n)
	}
	f.Publish(StrideBytes / 4)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("moved within a stride: %d bytes", n)
	}
	f.Publish(StrideBytes / 4)
	if n := w.drain(t, start); n != StrideBytes {
		t.Errorf("moved by a stride: %d bytes", n)
	}
	f.Publish(4 * StrideBytes) // the writer gets two strides ahead of the window
	if n := w.drain(t, start); n != 2*StrideBytes {
		t.Errorf("overtaken: %d bytes", n)
	}
	f.Publish(StrideBytes)
	if n := w.drain(t, start); n != StrideBytes || w.populatedTo != f.Size() {
		t.Errorf("at the end of the file: %d bytes, to %d of %d", n, w.populatedTo, f.Size())
	}
	f.Publish(2 * StrideBytes)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("full file: %d bytes", n)
	}
}

func TestWindow_ContinuesIntoTheNextFile(t *testing.T) {
	w, f, heap := newWindow(t)
	next := newFileAt(t, w.queue.opt, f.End())
	w.nextFile = func() *File { return next }
	f.Publish(7 * StrideBytes)
	n, trace := w.drain(t, start), heap.Trace()
	if last := trace[len(trace)-1]; n != 2*StrideBytes || last.Path != next.Path() || last.Off+last.N != StrideBytes {
		t.Errorf("%d bytes populated, ending with %v", n, last)
	}
}

func TestWindow_WorksInPiecesUntilTheWriterIsNear(t *testing.T) {
	w, f, _ := newWindow(t)
	f.Publish(StrideBytes)
	w.drain(t, start)
	count, end := 0, int64(3*StrideBytes)
	for pos, n := range w.pacedPieces(f, end, StrideBytes) {
		if pos != end {
			t.Errorf("piece %d starts at %d, want %d", count, pos, end)
		}
		if count, end = count+1, pos+n; count == 3 {
			f.Publish(2 * StrideBytes)
		}
	}
	if count != 4 || end != 4*StrideBytes {
		t.Errorf("got %d pieces up to %d, want three and then the rest of the stride", count, end)
	}
}

// The window and the page size follow a steady write rate, in bytes per second.
// The clock is simulated, because the window pauses between its pieces.
func TestWindow_FollowsTheWriteRate(t *testing.T) { synctest.Test(t, followsTheWriteRate) }

func followsTheWriteRate(t *testing.T) {
	for _, c := range []struct {
		rate        int64
		flushEvery  time.Duration
		ahead       int64 // strides, including the writer's
		huge        bool
		noHugePages bool // the kernel provides none
	}{
		{rate: 100 << 10, flushEvery: time.Second},
		{rate: 2 << 20, flushEvery: time.Second},
		{rate: 10 << 20, flushEvery: time.Second / 2, ahead: 3},
		{rate: 28 << 20, flushEvery: time.Second / 2, ahead: 5, huge: true},
		{rate: 28 << 20, flushEvery: time.Second / 2, ahead: 3, noHugePages: true},
		{rate: 28 << 20, flushEvery: time.Second / 10, ahead: 3},
		{rate: 1 << 30, flushEvery: time.Second / 2, ahead: 6, huge: true},
	} {
		o, _ := newOptions()
		o.FileBytes, o.Populate, o.PopulateWindowBytes = 32*StrideBytes, PopulateWindow, 6*StrideBytes
		o.Mapper, o.Disk = lazyMapper{}, OSDisk{}
		o.WriteAdvice = AdviseHugePage
		for range 20 {
			o.OptionalCalls.recordEffect(HugePages, !c.noHugePages)
		}
		w, now := windowOf(t, o, c.flushEvery), start
		for range 20 {
			w.queue.Last().Publish(StrideBytes)
			now = now.Add(time.Second * StrideBytes / time.Duration(c.rate))
			w.drain(t, now)
		}
		if ahead := (w.populatedTo - w.writer.offset) / StrideBytes; ahead != c.ahead || w.pages.huge != c.huge {
			t.Errorf("%+v: %d strides are populated, huge pages %v", c, ahead, w.pages.huge)
		}
	}
}

// Prefaulting a small page that is not cached takes a major fault of its own.
func TestWindow_RequestsSmallPagesBeforeItPrefaultsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, _ := newOptions()
		o.FileBytes, o.Populate, o.PopulateWindowBytes = 16*StrideBytes, PopulateWindow, 6*StrideBytes
		o.Mapper, o.Disk, o.WriteAdvice = lazyMapper{}, OSDisk{}, AdviseHugePage
		w, now := windowOf(t, o, time.Second/2), start
		for range 20 { // 5 MiB/s, seen at every quarter of a stride
			w.queue.Last().Publish(StrideBytes / 4)
			now = now.Add(time.Second / 10)
			if w.drain(t, now); w.populatedTo > w.requestedTo {
				t.Fatalf("prefaulted up to %d, but requested only up to %d", w.populatedTo, w.requestedTo)
			}
		}
		if w.populatedTo <= w.writer.offset+StrideBytes {
			t.Errorf("prefaulted up to %d, with the writer at %d", w.populatedTo, w.writer.offset)
		}
	})
}

// A writer bypasses the mapping only while it is slow and within the huge pages that a burst has
// left.
func TestWindow_IsBypassedByASlowWriterInHugePages(t *testing.T) {
	o, _ := newOptions()
	o.FileBytes, o.Populate, o.PopulateWindowBytes = 16*StrideBytes, PopulateWindow, 4*StrideBytes
	o.WriteAdvice = AdviseHugePage
	w := windowOf(t, o, time.Second)
	w.queue.Last().Publish(4 * StrideBytes)
	if w.drain(t, start); w.ShouldBypassMapping(4*StrideBytes, 1) {
		t.Error("bypassed during a burst")
	}
	w.drain(t, start.Add(time.Second))
	if !w.ShouldBypassMapping(8*StrideBytes-1, 1) || w.ShouldBypassMapping(8*StrideBytes, 1) {
		t.Errorf("after the burst: bypassed up to offset %d, want the end of the window",
			w.pages.bypassEndOffset.Load())
	}
}

func TestWindow_EndsTheBypassBeforeAStepNoticesABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w Window
		w.pages.bypassEndOffset.Store(1)
		bypassed := func(bytesPerSecond time.Duration) (n int) {
			for ; n < StrideBytes && w.ShouldBypassMapping(0, 1024); n += 1024 {
				time.Sleep(1024 * time.Second / bytesPerSecond)
			}
			time.Sleep(time.Second)
			return n
		}
		fast, slow := bypassed(10*minPrefaultRate), bypassed(minPrefaultRate/2)
		if fast > StrideBytes/3 || slow < StrideBytes {
			t.Errorf("of a stride, a burst bypassed %d bytes and a slow writer %d; want at most a third, and all",
				fast, slow)
		}
	})
}

// If populating fails, the window records that and does not retry within the same file.
func TestWindow_GivesUpIfPopulateFails(t *testing.T) {
	w, f, heap := newWindow(t)
	heap.Fail(errInjected, 1000, mmaptest.OpPopulate)
	for range 5 {
		f.Publish(StrideBytes)
		w.drain(t, start)
	}
	if n := count(heap, mmaptest.OpPopulate); n != 1 {
		t.Errorf("tried %d times, want once", n)
	}
	if got := w.queue.opt.OptionalCalls.Outcomes()["populate"]; !strings.HasPrefix(got, "failed: ") {
		t.Errorf("outcome %q", got)
	}
}

func TestWindow_IsIdleOnAnEmptyQueue(t *testing.T) {
	o, _ := newOptions()
	w := NewWindow(newQueue(t, o, 0, 0), new(Prealloc), time.Second)
	if n := w.drain(t, start); n != 0 {
		t.Errorf("%d bytes of nothing", n)
	}
}

// A lazyMapper accepts and ignores advice and requests to prefault. Its mappings thus take no memory
// until they are used.
type lazyMapper struct{}

func (lazyMapper) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	return lazyRegion{region}, err
}

type lazyRegion struct{ mmap.Region }

func (lazyRegion) Advise(int64, int64, mmap.Advice) error         { return nil }
func (lazyRegion) Populate(int64, int64, mmap.PopulateMode) error { return nil }
