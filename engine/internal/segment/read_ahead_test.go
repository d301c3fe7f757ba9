package segment

import (
	"slices"
	"testing"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap/mmaptest"
)

// The kernel shortens each MADV_WILLNEED to a limit that depends on the disk.
func TestRequest_CoversItsRangeOnAnyDisk(t *testing.T) {
	defer func() { readAheadOf = fsutil.ReadAheadOf }()
	for _, limit := range []int64{4 << 10, 64 << 10, 128 << 10, 4 << 20} {
		readAheadOf = func(string) fsutil.ReadAheadSettings { return fsutil.ReadAheadSettings{WillNeedBytes: limit} }
		o, heap := newOptions()
		o.FileBytes = 2 << 20
		f := newFileAt(t, o, 0)
		const from, to = 100, 1<<20 + 100
		f.Request(from, to)
		requestedTo := int64(0)
		for _, e := range heap.Trace() {
			if firstPage := alignDown(e.Off, pageBytes); e.Op == mmaptest.OpAdvise && firstPage <= requestedTo {
				requestedTo = max(requestedTo, min(e.Off+e.N, firstPage+limit))
			}
		}
		if requestedTo != to {
			t.Errorf("limit %d: requested without a gap up to byte %d, want %d", limit, requestedTo, to)
		}
	}
}

func TestReadAhead_LeavesRequestsOnlyToALargeWindowAndNotNearTheEnd(t *testing.T) {
	defer func() { readAheadOf = fsutil.ReadAheadOf }()
	const dataEnd = 6 << 20
	for window, wantFirst := range map[int64]int64{0: 0, 128 << 10: 0, 512 << 10: 4 << 20} {
		readAheadOf = func(string) fsutil.ReadAheadSettings { return fsutil.ReadAheadSettings{WindowBytes: window} }
		o, heap := newOptions()
		o.FileBytes, o.Mapper = 8<<20, mmaptest.Uncached(heap)
		f := newFileAt(t, o, 0)
		var a ReadAhead
		a.PreferKernel(f, dataEnd)
		for pos := int64(0); pos < dataEnd; {
			pos = a.Load(f, pos, 1, o.FileBytes)
		}
		trace := heap.Trace()
		i := slices.IndexFunc(trace, func(e mmaptest.Event) bool { return e.Op == mmaptest.OpAdvise })
		if i < 0 || trace[i].Off != wantFirst {
			t.Errorf("window of %d bytes: want the first request at byte %d, got %v", window, wantFirst, trace)
		}
	}
}
