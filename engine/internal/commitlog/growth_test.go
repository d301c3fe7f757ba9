package commitlog

import (
	"math/rand/v2"
	"testing"

	"commitlab/engine/internal/service"
)

// takeWakeUp reports whether a wake-up was pending.
func takeWakeUp(w *service.Waker) bool {
	select {
	case <-w.C():
		return true
	default:
		return false
	}
}

func TestAppend_WakesEachServiceOncePerStride(t *testing.T) {
	growth := service.NewWaker()
	l, _ := newLog(t, func(o *Options) {
		o.Files.FileBytes, o.GrowthWakers = 2*StrideBytes, []*service.Waker{growth}
	})
	wakers := map[string]*service.Waker{"growth": growth, "prealloc": l.services.Prealloc.Waker, "flush": l.services.Flush.Waker}
	got := map[string]int{}
	for l.Appended() < 3*StrideBytes+StrideBytes/8 {
		mustAppend(t, l, 3000)
		for name, w := range wakers {
			if takeWakeUp(w) {
				got[name]++
			}
		}
	}
	for name := range wakers {
		if got[name] != 3 {
			t.Errorf("%s was woken %d times in 3 strides", name, got[name])
		}
	}
}

func TestAppend_StartsNoWritebackAtTheStartOfAFile(t *testing.T) {
	growth := service.NewWaker()
	l, _ := newLog(t, func(o *Options) {
		o.Files.FileBytes, o.GrowthWakers = StrideBytes, []*service.Waker{growth}
	})
	for l.Appended() < StrideBytes+StrideBytes/8 {
		mustAppend(t, l, 3000)
		if takeWakeUp(growth) && l.Appended() >= StrideBytes {
			t.Fatalf("writeback was woken %d bytes into the second file", l.Appended()-StrideBytes)
		}
	}
}

// A put that waits for a flush appends nothing, and so wakes nobody. The append before it must have
// woken the flusher, whatever the sizes of the records.
func TestAppend_WakesTheFlusherBeforePutsMustWait(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, maxBodyBytes := range []int{100, testFileBytes / 4, testFileBytes - 200} {
		l, _ := newLog(t, func(o *Options) { o.MaxUnflushedFiles = func() int64 { return 1 } })
		for l.Appended() < 30*testFileBytes {
			mustAppend(t, l, random.IntN(maxBodyBytes))
			if takeWakeUp(l.services.Flush.Waker) {
				step(t, l.services.Flush)
			}
			if l.FlushRoom(l.Appended()) <= 0 {
				t.Fatalf("puts must wait at offset %d, and the flusher sleeps at %d", l.Appended(), l.Flushed())
			}
		}
	}
}
