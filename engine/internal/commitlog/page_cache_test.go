package commitlog

import (
	"math"
	"slices"
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// Up to ColdAfterBytes of the log stay cached while there is free memory. Only what is missing is
// dropped, and never more than half.
func TestPageCache_DropsOnlyWhatFreeMemoryRequires(t *testing.T) {
	const mib = 1 << 20
	l, _ := newLog(t, func(o *Options) {
		o.Files.FileBytes, o.ColdRead, o.ColdAfterBytes = 4*mib, segment.ColdDirect, 16*mib
	})
	l.readsDirectly.Store(true)
	var free int64 // with nothing dropped
	cache := l.PageCache(
		func() int64 { return math.MaxInt64 },
		func() int64 { return free + l.droppedOffset.Load() },
		func() int64 { return 0 },
	)
	for l.Committed() < 19*mib {
		mustAppend(t, l, 100_000)
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	cases := []struct{ free, dropped int64 }{{1 << 30, 2 * mib}, {minFreeBytes - 6*mib, 6 * mib}, {0, 10 * mib}}
	for _, c := range cases {
		free = c.free
		for range 10 {
			if _, err := cache.Step(start); err != nil {
				t.Fatal(err)
			}
		}
		if got := l.droppedOffset.Load(); got != c.dropped || !l.IsOld(got-1) {
			t.Errorf("with %d bytes free, the log was dropped up to offset %d, want %d", c.free, got, c.dropped)
		}
	}
}

// The writer's own pages must stay writable, and readers must not be left with page faults.
func TestPageCache_RemapsOnlyFinishedPagesForWriteback(t *testing.T) {
	l, heap := newLog(t, func(o *Options) { o.Files.FileBytes = 2 * strideBytes })
	plenty := func() int64 { return math.MaxInt64 }
	cache := l.PageCache(plenty, plenty, func() int64 { return 0 })
	for l.Committed() <= strideBytes {
		mustAppend(t, l, 100_000)
	}
	before := len(heap.Trace())
	if _, err := cache.Step(start); err != nil {
		t.Fatal(err)
	}
	var calls []mmaptest.Op
	for _, e := range heap.Trace()[before:] {
		if e.Off == 0 && e.N == strideBytes {
			calls = append(calls, e.Op)
		}
	}
	if want := []mmaptest.Op{mmaptest.OpAdvise, mmaptest.OpPopulate}; !slices.Equal(calls, want) {
		t.Errorf("got %v, want %v for the first stride", heap.Trace()[before:], want)
	}
}

// A lagging dispatcher must not make the log fill memory. What the
// dispatcher reads next stays cached, and what it has loaded again is dropped again.
func TestPageCache_DropsABacklogWhenMemoryIsShort(t *testing.T) {
	const mib = 1 << 20
	l, _ := newLog(t, func(o *Options) {
		o.Files.FileBytes, o.ColdRead, o.ColdAfterBytes = 4*mib, segment.ColdDirect, 4*mib
	})
	l.readsDirectly.Store(true)
	var needed, free int64
	cache := l.PageCache(func() int64 { return needed }, func() int64 { return free }, func() int64 { return 0 })
	for l.Committed() < 25*mib {
		mustAppend(t, l, 100_000)
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ needed, free, dropped, behind int64 }{
		{0, 1 << 30, 0, 0},
		{0, 0, 22 * mib, 0},
		{10 * mib, 0, 22 * mib, 10 * mib},
	} {
		needed, free = c.needed, c.free
		for range 10 {
			if _, err := cache.Step(start); err != nil {
				t.Fatal(err)
			}
		}
		if got := l.droppedOffset.Load(); got != c.dropped || cache.dropCursor != c.behind {
			t.Errorf("needed from %d with %d bytes free: dropped up to offset %d, and up to %d behind the reader; want %d and %d",
				c.needed, c.free, got, cache.dropCursor, c.dropped, c.behind)
		}
	}
}

func TestPageCache_LeavesRoomForTheQueuesWhenMemoryIsShort(t *testing.T) {
	const mib = 1 << 20
	l, _ := newLog(t, func(o *Options) {
		o.Files.FileBytes, o.ColdRead, o.ColdAfterBytes = 4*mib, segment.ColdDirect, 48*mib
	})
	var free, queues int64
	cache := l.PageCache(
		func() int64 { return math.MaxInt64 },
		func() int64 { return free },
		func() int64 { return queues },
	)
	for l.Committed() < 25*mib {
		mustAppend(t, l, 100_000)
	}
	for _, c := range []struct{ free, queues, kept int64 }{
		{1 << 30, 1 << 30, l.Committed()},
		{0, 4 * mib, 20 * mib},
		{0, 1 << 30, dispatcherKeepBytes},
	} {
		free, queues = c.free, c.queues
		if got := l.Committed() - cache.keepFrom(); got != c.kept {
			t.Errorf("with %d bytes free and %d for the queues, the log keeps %d; want %d",
				c.free, c.queues, got, c.kept)
		}
	}
}
