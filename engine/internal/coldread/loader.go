// Package coldread brings records of the commit log into memory before they are read, so that readers
// wait for the disk in system calls and not in page faults. It decides when to ask the kernel what is
// cached, and requests the rest for the page cache or the block cache. It never decodes a record.
package coldread

import (
	"errors"
	"sync/atomic"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/timing"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// pageBytes is the page size that is assumed for the size of a read.
const pageBytes = 4096

// Options configure a Loader.
type Options struct {
	// Enabled is false if readers take page faults. Plan, AssumeCached and Gather must not be called then.
	Enabled        bool
	ColdAfterBytes int64        // see Loader.IsOld
	CacheBytes     int64        // size of the block cache
	Committed      func() int64 // returns the end of the readable log
	// PutsWaitForDisk makes the block cache issue fewer reads while it returns true.
	PutsWaitForDisk func() bool
	OptionalCalls   *optional.Calls
}

// A Loader loads the records of one log. It is safe for concurrent use.
type Loader struct {
	opt        Options
	files      *segment.List
	guesses    *cacheGuesses     // nil unless enabled
	blockCache *blockcache.Cache // the same
	// readsDirectly is true from Start, because recovery may change data that the block cache would
	// keep, until the file system rejects a direct read.
	readsDirectly atomic.Bool
}

// New returns a Loader for the files of a log. The caller must close it before the files.
func New(files *segment.List, o Options) *Loader {
	l := &Loader{opt: o, files: files}
	if o.Enabled {
		l.blockCache = blockcache.New(o.CacheBytes, files.Find, o.PutsWaitForDisk, l.directReadFailed, o.OptionalCalls)
		l.guesses = newCacheGuesses(o.ColdAfterBytes)
	}
	return l
}

// Start allows direct reads. The log must have been recovered.
func (l *Loader) Start() { l.readsDirectly.Store(l.opt.Enabled) }

// Close frees the block cache.
func (l *Loader) Close() {
	if l.opt.Enabled {
		l.blockCache.Close()
	}
}

// DirectReads returns the timing and the total size of the reads with direct I/O.
func (l *Loader) DirectReads() (_ timing.Timing, bytes int64) {
	if !l.opt.Enabled {
		return timing.Timing{}, 0
	}
	return l.blockCache.Reads(), l.blockCache.ReadBytes()
}

// IsOld reports whether the record at a log offset is more than ColdAfterBytes before the end.
func (l *Loader) IsOld(offset int64) bool { return l.opt.Committed()-offset > l.opt.ColdAfterBytes }

// Fits reports whether the log from an offset on is expected to fit in the page cache.
// ColdAfterBytes is less than half of the memory, so a whole log of twice that size fits too.
func (l *Loader) Fits(offset int64) bool {
	return !l.IsOld(offset) || (l.opt.Committed()-l.files.MinOffset())/2 <= l.opt.ColdAfterBytes
}

// ask asks the kernel whether all of r is in the page cache. If it cannot say, both results are
// false.
func (l *Loader) ask(r fileRange) (cached, known bool) {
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
func (l *Loader) await(r fileRange) {
	if err := r.file.LoadPages(r.pos, r.end-r.pos); err != nil {
		l.recordFailure(r.file, "populate cold record", err, "readers take page faults")
	}
}

// recordFailure records the failure of an optional call, unless f has been deleted or closed.
func (l *Loader) recordFailure(f *segment.File, call string, err error, fallback string) {
	if f.Available() {
		l.opt.OptionalCalls.Record(call, err, fallback)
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

// LoadRecord brings the record at byte pos of f into the page cache, unless it is probably there.
// mapped is the readable part of f from pos on. The pages of sizeHint bytes are read with one
// request, and a longer record takes a second one.
func (l *Loader) LoadRecord(f *segment.File, pos, sizeHint int64, mapped []byte) {
	if !l.opt.Enabled {
		return
	}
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
func (l *Loader) loadExactly(r fileRange) {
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
func (l *Loader) ReadsDirectly() bool { return l.readsDirectly.Load() }

// Gather reads old records of one queue with direct I/O, in few disk requests. It appends their
// bytes to copies, and points each item's Bytes at its copy. It returns the extended buffer and the
// number of records to consume now. See blockcache.Cache.Gather for the details.
//
// The copies are not verified. The caller must leave out the records in ranges that recovery
// skipped.
func (l *Loader) Gather(
	reader any, consumer blockcache.Consumer, records []blockcache.Item, maxFromDisk int, copies []byte,
) (_ []byte, n int) {
	return l.blockCache.Gather(reader, consumer, records, maxFromDisk, copies)
}

// directReadFailed notes that the block cache could not read. The records are then read through the
// mapping, which works even if the process is out of descriptors. That hides no disk error, because
// reading the mapping then fails too.
func (l *Loader) directReadFailed(err error) {
	if errors.Is(err, errors.ErrUnsupported) {
		l.readsDirectly.Store(false)
	}
	l.opt.OptionalCalls.Record("direct read", err, "old records are read through the page cache")
}
