package commitlog

import (
	"math"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

const (
	// A smaller append saves less than its system calls cost.
	minBulkAppendBytes = 16 << 10
	// This limits the memory that a bulkWriter keeps.
	maxBulkAppendBytes = 8 << 20
	// minBulkRate is the write rate, in bytes per second, above which CPU time matters more than the
	// microseconds that prefaulting saves each append.
	minBulkRate = 64 << 20
	// A writer has paused if it takes longer than this, for each byte of an append, to begin that append.
	maxBulkGapPerByte = 2 * time.Nanosecond
	// bulkWriter.hurry rises by 1 for an append without a pause, and falls by pausePenalty for the others.
	pausePenalty, minHurry, maxHurry = 4, 16, 64
)

// suitsBulkLoad reports whether an append of the given size is better written with pwrite.
func suitsBulkLoad(size int64) bool { return minBulkAppendBytes <= size && size <= maxBulkAppendBytes }

// noBulkLoad is the value of bulkWriter.from while the window prepares pages.
const noBulkLoad = math.MaxInt64

// A bulkWriter writes large appends with pwrite during a bulk load. That is a high write rate that
// consists of large appends, which follow each other without pauses. The window detects it, and then
// prepares no pages. The kernel is spared zeroing them in advance, mapping them for writing, and
// write-protecting them again. But each append takes longer, which a writer that pauses would notice.
type bulkWriter struct {
	from       atomic.Int64 // log offset at which the bulk load begins; written by the window
	largeBytes atomic.Int64 // total size of the appends that suit a bulk load, even outside one
	hurry      atomic.Int32 // how reliably those appends follow each other without a pause

	// The append lock guards these fields.
	lastLargeEnd time.Time // when the last such append finished
	records      []byte    // empty unless the current append uses pwrite
}

// beginLarge notes the start of an append that suits a bulk load.
func (w *bulkWriter) beginLarge(size int64) {
	change := int32(1)
	if paused := time.Since(w.lastLargeEnd) > time.Duration(size)*maxBulkGapPerByte; paused {
		change = -pausePenalty
	}
	w.hurry.Store(min(max(w.hurry.Load()+change, 0), maxHurry))
}

// finishLarge notes that such an append has succeeded.
func (w *bulkWriter) finishLarge(size int64) {
	w.largeBytes.Add(size)
	w.lastLargeEnd = time.Now()
}

// hurried reports whether more than four in five of the recent large appends came without a pause.
// With pwrite, the median append of a writer that pauses would take more than twice as long.
func (w *bulkWriter) hurried() bool { return w.hurry.Load() >= minHurry }

// active reports whether there is a bulk load.
func (w *bulkWriter) active() bool { return w.from.Load() != noBulkLoad }

// covers reports whether a log offset is a part of a bulk load, and therefore not prefaulted.
func (w *bulkWriter) covers(offset int64) bool { return offset >= w.from.Load() }

// reserve returns the memory into which to encode an append of size bytes at the given log offset.
// It returns nil if the append should use the mapping.
func (w *bulkWriter) reserve(offset, size int64) []byte {
	w.records = w.records[:0]
	if !suitsBulkLoad(size) || !w.covers(offset) {
		return nil
	}
	w.records = slices.Grow(w.records, int(size)+folioBytes)[:size] // with room for fillLastFolio
	return w.records
}

// reserved reports whether the last call of reserve has returned memory.
func (w *bulkWriter) reserved() bool { return len(w.records) > 0 }

// write writes the reserved bytes at the write position of tail. A killed process leaves all of
// their records or none.
func (w *bulkWriter) write(tail *segment.File) error {
	return tail.WithRegion(func(r mmap.Region) error {
		return writeRecords(tail, r, w.fillLastFolio(tail), true)
	})
}

// fillLastFolio returns the reserved bytes. If they reach into a new folio, it adds zeros up to the
// end of that folio. The kernel would otherwise create several smaller ones, which cost 10 to 40 %
// more CPU time than the zeros.
func (w *bulkWriter) fillLastFolio(tail *segment.File) []byte {
	pos, size := tail.WritePosition(), int64(len(w.records))
	end := roundUpToFolio(pos + size)
	entersFolio := end-folioBytes >= pos
	endsFile := end >= tail.Size() // see folioWriter.create
	if !entersFolio || endsFile || !tail.HasBlocksTo(end) {
		return w.records
	}
	filled := w.records[:end-pos]
	clear(filled[size:])
	return filled
}
