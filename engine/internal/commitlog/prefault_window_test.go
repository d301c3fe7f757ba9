package commitlog

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// withWindow configures a window of at most two strides over files of eight strides.
func withWindow(o *Options) { o.Files.FileBytes, o.PopulateWindowBytes = 8*StrideBytes, 2*StrideBytes }

func withFolios(o *Options) {
	withWindow(o)
	o.CreateFolios, o.Files.WriteAdvice = true, segment.AdviseRandom
}

// newWindow returns the window of a log with one file. It has seen the writer at the time start, so
// whatever is appended before a Step at that time is a burst.
func newWindow(t *testing.T, change func(*Options)) (*window, *segment.File, *mmaptest.Heap) {
	t.Helper()
	l, heap := newLog(t, change)
	f := addFile(t, l)
	if n := l.window.drain(t, start); n != 0 {
		t.Errorf("%d bytes populated before the first append", n)
	}
	return l.window, f, heap
}

// drain calls Step until the window is full and returns the number of bytes populated.
func (w *window) drain(t *testing.T, now time.Time) (total int) {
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
			t.Fatalf("one step populated %d bytes", n)
		}
	}
}

func TestWindow_StaysAheadOfTheWriter(t *testing.T) {
	w, f, _ := newWindow(t, withWindow)
	w.writer.bytesPerSecond = 1 << 30 // so that each step is a stride
	f.Publish(StrideBytes / 2)
	if n := w.drain(t, start); n != 3*StrideBytes/2 {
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
	w, f, heap := newWindow(t, withWindow)
	defer w.log.StopPrealloc()
	w.log.prealloc.RequestAfter(f)
	if _, err := w.log.prealloc.Step(start); err != nil {
		t.Fatal(err)
	}
	next := w.log.prealloc.peekReady()
	f.Publish(7 * StrideBytes)
	n, trace := w.drain(t, start), heap.Trace()
	if last := trace[len(trace)-1]; n != 2*StrideBytes || last.Path != next.Path() || last.Off+last.N != StrideBytes {
		t.Errorf("%d bytes populated, ending with %v", n, last)
	}
}

func TestWindow_WorksInPiecesUntilTheWriterIsNear(t *testing.T) {
	w, f, _ := newWindow(t, withWindow)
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

// newSteadyWindow returns a window whose pages take no memory, and a function that appends at a rate
// for some time. As in its loop, the window runs when it is woken and once a second. The function returns
// how many bytes were appended to pages that had not been prefaulted, and the number of wake-ups.
func newSteadyWindow(t *testing.T) (w *window, write func(rate int64, d time.Duration) (missed int64, wakeUps int)) {
	w, f, _ := newWindow(t, func(o *Options) {
		o.Files.FileBytes, o.PopulateWindowBytes = 1<<30, 16*StrideBytes
		o.Files.Allocate, o.Files.Mapper, o.Files.Disk = segment.Sparse, lazyMapper{}, segment.OSDisk{}
	})
	l, now := w.log, start
	return w, func(rate int64, d time.Duration) (missed int64, wakeUps int) {
		const appendBytes = 1000
		for end := now.Add(d); now.Before(end); now = now.Add(time.Second * appendBytes / time.Duration(rate)) {
			l.lock.Lock()
			f.Publish(appendBytes)
			l.unlockAndWake()
			missed += min(max(l.Appended()-w.populatedTo, 0), appendBytes)
			if takeWakeUp(l.services.Window.Waker) || now.Sub(w.writer.seenAt) >= time.Second {
				wakeUps++
				w.drain(t, now)
			}
		}
		return missed, wakeUps
	}
}

// The clock is simulated, because the window pauses between its pieces.
func TestWindow_FollowsTheWriteRate(t *testing.T) {
	for _, rate := range []int64{20_000, 100_000, 1 << 20, 3 << 20, 5 << 20, 30 << 20} {
		synctest.Test(t, func(t *testing.T) {
			w, write := newSteadyWindow(t)
			write(rate, 5*time.Second)
			missed, wakeUps := write(rate, 10*time.Second)
			ahead := w.populatedTo - w.log.Appended()
			if missed > 0 || wakeUps > 10*16 || ahead > rate/2+2*folioBytes {
				t.Errorf("%d bytes per second: %d bytes were not prefaulted, %d are ahead, and the window woke %d times",
					rate, missed, ahead, wakeUps)
			}
		})
	}
}

// A nearly full disk limits the window in the same way.
func TestWindow_StaysAheadOfAFastWriterIfItMustBeSmall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, write := newSteadyWindow(t)
		w.log.opt.PopulateWindowBytes = StrideBytes / 2
		write(30<<20, time.Second)
		if missed, _ := write(30<<20, time.Second); missed > 0 {
			t.Errorf("%d bytes were not prefaulted", missed)
		}
	})
}

func TestWindow_OnlyRequestsCleanPagesForATrickle(t *testing.T) {
	w, f, heap := newWindow(t, withFolios)
	f.Publish(8 * folioBytes)
	w.drain(t, start.Add(time.Hour))
	dirtying := count(heap, mmaptest.OpPopulate) + count(heap, mmaptest.OpWrite)
	if dirtying > 0 || w.requestedTo <= w.log.Appended() {
		t.Errorf("%d calls dirtied pages, and pages are requested up to %d", dirtying, w.requestedTo)
	}
}

// The kernel cleans the pages of a large window long before a slow writer has used them up.
func TestWindow_ShrinksAfterABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, write := newSteadyWindow(t)
		write(100<<20, time.Second)
		missed, _ := write(100_000, 5*time.Second)
		if ahead := w.populatedTo - w.log.Appended(); missed > 0 || ahead > 5*folioBytes {
			t.Errorf("%d bytes were not prefaulted, and %d still count as prefaulted", missed, ahead)
		}
	})
}

// A flush writes whole folios, so a slow writer gets single pages.
func TestWindow_WritesNoZerosForASlowWriter(t *testing.T) {
	w, f, heap := newWindow(t, withFolios)
	f.Publish(StrideBytes / 2)
	if n, writes := w.drain(t, start.Add(time.Second)), count(heap, mmaptest.OpWrite); n == 0 || writes > 0 {
		t.Errorf("%d bytes were prefaulted, with %d writes", n, writes)
	}
}

func TestWindow_PrefaultsTheWritersPageAfterAFlushUntilTheLogIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, heap := newLog(t, func(o *Options) { withFolios(o); o.FlushLeastPages = 0 })
		step(t, l.services.Window)
		end := mustAppend(t, l, 10_000).End()
		time.Sleep(l.opt.FlushInterval)
		l.window.drain(t, time.Now())

		step(t, l.services.Flush)
		if !takeWakeUp(l.services.Window.Waker) {
			t.Fatal("the flush has not woken the window")
		}
		l.window.drain(t, time.Now())
		trace := heap.Trace()
		if last := trace[len(trace)-1]; last.Op != mmaptest.OpPopulate || last.Off > end || last.Off+last.N <= end {
			t.Errorf("the last call is %v, want one that prefaults byte %d", last, end)
		}

		for range 100 {
			time.Sleep(l.opt.FlushInterval)
			step(t, l.services.Flush, l.services.Window)
		}
		if calls := heap.Trace()[len(trace):]; len(calls) > 0 {
			t.Errorf("an idle log made the calls %v", calls)
		}
	})
}

// If populating fails, the window records that and does not retry within the same file.
func TestWindow_GivesUpIfPopulateFails(t *testing.T) {
	w, f, heap := newWindow(t, withWindow)
	heap.Fail(errInjected, 1000, mmaptest.OpPopulate)
	for range 5 {
		f.Publish(StrideBytes)
		w.drain(t, start)
	}
	if n := count(heap, mmaptest.OpPopulate); n != 1 {
		t.Errorf("tried %d times, want once", n)
	}
	if got := w.log.opt.Files.OptionalCalls.Outcomes()["populate"]; !strings.HasPrefix(got, "failed: ") {
		t.Errorf("outcome %q", got)
	}
}

func TestWindow_IsIdleOnAnEmptyLog(t *testing.T) {
	l, _ := newLog(t, withWindow)
	if n := l.window.drain(t, start); n != 0 {
		t.Errorf("%d bytes of nothing", n)
	}
}

// Linux 7.3 fell back to 4 KiB pages after the first 200 MiB of a file, which took 512 faults per
// step. The test compares the major faults at the start and at the end of a real file.
func TestWindow_KeepsUsingHugePages(t *testing.T) {
	if testing.Short() {
		t.Skip("prefaults a large file, which is too slow for -short")
	}
	skipWithoutPopulate(t)
	const part = 10 * StrideBytes
	w, f, _ := newWindow(t, func(o *Options) {
		o.Files.FileBytes, o.PopulateWindowBytes, o.Files.WriteAdvice = 12*part, part, segment.AdviseHugePage
		o.Files.Mapper, o.Files.Disk = mmap.OS, segment.OSDisk{}
	})
	var faults []int64
	for at := int64(0); at < f.Size(); at += part {
		var before, after syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &before)
		populated := false
		err := f.WithRegion(func(r mmap.Region) error { populated = w.populate(f, r, at, part); return nil })
		if err != nil {
			t.Fatal(err)
		}
		if !populated {
			t.Fatalf("not populated: %v", w.log.opt.Files.OptionalCalls.Outcomes())
		}
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &after)
		faults = append(faults, after.Majflt-before.Majflt)
	}
	if faults[len(faults)-1] > 2*faults[0]+1024 {
		t.Errorf("major faults for each 20 MiB: %v, want about as few at the end as at the start", faults)
	}
}

// skipWithoutPopulate skips the test unless the kernel accepts MADV_POPULATE_WRITE.
func skipWithoutPopulate(t *testing.T) {
	t.Helper()
	page, err := unix.Mmap(-1, 0, os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(page)
	const populateWrite = 23 // package unix defines it only for Linux
	if err := unix.Madvise(page, populateWrite); err != nil {
		t.Skipf("needs MADV_POPULATE_WRITE: %v", err)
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
