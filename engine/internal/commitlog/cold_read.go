package commitlog

import (
	"errors"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// IsOld reports whether the record at a log offset is more than ColdAfterBytes before the end.
func (l *Log) IsOld(offset int64) bool { return l.Committed()-offset > l.opt.ColdAfterBytes }

// Fits reports whether the log from an offset on is expected to fit in the page cache.
// ColdAfterBytes is less than half of the memory, so a whole log of twice that size fits too.
func (l *Log) Fits(offset int64) bool {
	return !l.IsOld(offset) || (l.Committed()-l.MinOffset())/2 <= l.opt.ColdAfterBytes
}

// ask asks the kernel whether all of r is in the page cache. If it cannot say, both results are
// false.
func (l *Log) ask(r fileRange) (cached, known bool) {
	cached, err := r.file.Resident(r.pos, r.end-r.pos)
	if err != nil {
		l.recordFailure(r.file, "mincore", err, "every read asks the kernel to load its pages")
		return false, false
	}
	if !cached {
		l.guesses.noteMiss(r.offset())
	}
	if !cached || !l.Fits(r.offset()) {
		r.file.DisableReadAhead() // so that a wrong guess reads only its own pages
	}
	return cached, true
}

// await waits until r is in the page cache, and maps it. If that fails, the reader faults the pages
// in, and gets any error of the disk that way.
func (l *Log) await(r fileRange) {
	if err := r.file.LoadPages(r.pos, r.end-r.pos); err != nil {
		l.recordFailure(r.file, "populate cold record", err, "readers take page faults")
	}
}

// recordFailure records the failure of an optional call, unless f has been deleted or closed.
func (l *Log) recordFailure(f *segment.File, call string, err error, fallback string) {
	if f.Available() {
		l.opt.Files.OptionalCalls.Record(call, err, fallback)
	}
}

// A fileRange is the bytes [pos, end) of a file.
type fileRange struct {
	file     *segment.File
	pos, end int64
}

// offset returns the log offset at which r starts.
func (r fileRange) offset() int64 { return r.file.Base() + r.pos }

const (
	// maxTrustedBytes is the size of the largest single record that is read without asking.
	maxTrustedBytes = 16 << 10
	// maxHintBytes is the largest size hint that is believed before the record's header is read.
	maxHintBytes = 64 << 10
)

// loadRecord brings the record at byte pos of f into the page cache, unless it is probably there.
// mapped is the readable part of f from pos on. The pages of sizeHint bytes are read with one
// request, and a longer record takes a second one.
func (l *Log) loadRecord(f *segment.File, pos, sizeHint int64, mapped []byte) {
	loadedEnd := pos
	if offset := f.Base() + pos; l.guesses.trusts(offset, 1) {
		l.guesses.spend(offset, 1)
	} else {
		if sizeHint <= 0 || sizeHint > maxHintBytes {
			sizeHint = pageBytes
		}
		loadedEnd = pos + min(sizeHint, int64(len(mapped)))
		l.loadExactly(fileRange{f, pos, loadedEnd})
	}
	size, _ := peekSize(mapped)
	if trusted := loadedEnd == pos; trusted && size <= maxTrustedBytes {
		return
	}
	if wholePagesEnd := (loadedEnd + pageBytes - 1) &^ (pageBytes - 1); pos+size > wholePagesEnd {
		l.loadExactly(fileRange{f, wholePagesEnd, pos + size})
	}
}

// loadExactly reads the pages of r that are not in the page cache, and no others.
func (l *Log) loadExactly(r fileRange) {
	if cached, _ := l.ask(r); cached {
		l.guesses.noteHit(r.offset())
		return
	}
	r.file.Request(r.pos, r.end)
	l.await(r)
}

// peekSize is message.PeekSize for mapped memory. The size is 0 if it exceeds b, or after a memory fault.
// The caller meets the same fault when it decodes the record.
func peekSize(b []byte) (size int64, fault error) {
	defer mmap.Recover(&fault, mmap.GuardFaults())
	if size := message.PeekSize(b); size <= int64(len(b)) {
		return size, nil
	}
	return 0, nil
}

// ReadsDirectly reports whether Gather can be used.
func (l *Log) ReadsDirectly() bool { return l.readsDirectly.Load() }

// Gather reads old records of one queue with direct I/O, in few disk requests. It appends their
// bytes to copies, and points each item's Bytes at its copy. It returns the extended buffer and the
// number of records to consume now. See blockcache.Cache.Gather for the details.
//
// The copies are not verified. The caller must leave out the records in ranges that recovery
// skipped.
func (l *Log) Gather(
	reader any, consumer blockcache.Consumer, records []blockcache.Item, maxFromDisk int, copies []byte,
) (_ []byte, n int) {
	return l.blockCache.Gather(reader, consumer, records, maxFromDisk, copies)
}

// directReadFailed notes that the block cache could not read. The records are then read through the
// mapping, which works even if the process is out of descriptors. That hides no disk error, because
// reading the mapping then fails too.
func (l *Log) directReadFailed(err error) {
	if errors.Is(err, errors.ErrUnsupported) {
		l.readsDirectly.Store(false)
	}
	l.opt.Files.OptionalCalls.Record("direct read", err, "old records are read through the page cache")
}
