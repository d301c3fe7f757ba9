package commitlog

import (
	"fmt"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// coldProbe returns the length of the first read for an uncached record whose size is not yet
// known. The read extends to the end of the page that holds the record's header. A longer record
// needs a second read.
func coldProbe(pos, readable int64) int64 {
	n := pageBytes - pos%pageBytes
	if n < message.BlankBytes { // the header continues on the next page
		n += pageBytes
	}
	return min(n, readable)
}

// coldView returns a view of a record that is probably not in the page cache. The record starts at
// byte pos of f, and the view covers at most the given number of readable bytes. The ColdRead
// option selects how the data is loaded.
func (l *Log) coldView(f *segment.File, pos, readable int64) (segment.View, error) {
	switch l.opt.ColdRead {
	case segment.ColdPread:
		return copied(f, pos, readable)
	case segment.ColdPopulate:
		return l.populated(f, pos, readable)
	}
	return f.View(pos, readable)
}

// copied reads the record at pos into a heap buffer with pread.
func copied(f *segment.File, pos, readable int64) (segment.View, error) {
	probe := coldProbe(pos, readable)
	view, err := f.Copy(pos, probe)
	if err != nil {
		return segment.View{}, err
	}
	if size, err := statedSize(&view, readable); err != nil || size <= probe {
		return view, err
	} else if err := f.Extend(&view, pos, size); err != nil {
		return segment.View{}, err
	}
	return view, nil
}

// populated loads the pages of the record at pos and returns a view of the mapping. If they cannot
// be loaded, the caller faults them in as usual.
func (l *Log) populated(f *segment.File, pos, readable int64) (segment.View, error) {
	view, err := f.View(pos, readable)
	if err != nil {
		return segment.View{}, err
	}
	probe := coldProbe(pos, readable)
	if !l.prefetch(f, pos, probe) {
		return view, nil
	}
	if size, err := statedSize(&view, readable); err == nil && size > probe {
		l.prefetch(f, pos+probe, size-probe)
	}
	return view, nil
}

func (l *Log) prefetch(f *segment.File, pos, n int64) bool {
	return l.opt.Files.Optional.Record("populate cold record", f.LoadPages(pos, n), "readers take page faults")
}

// statedSize returns the size field of the record at the start of view, or 0 if it exceeds limit.
// It does not validate the record, and fails only on a memory fault.
func statedSize(view *segment.View, limit int64) (size int64, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if n, _ := message.PeekHeader(view.Bytes()); n <= limit {
		size = n
	}
	return size, nil
}

// Evict flushes the log and asks the kernel to drop its files from the page cache, so that
// benchmarks can measure cold reads. CacheStat shows how many pages remain cached.
func (l *Log) Evict() error {
	if err := l.Flush(); err != nil {
		return err
	}
	for _, f := range l.queue.Files() {
		if err := f.Evict(); err != nil {
			return err
		}
	}
	return nil
}

// CacheStat returns page cache statistics summed over all files of the log.
func (l *Log) CacheStat() (sum mmap.CacheStat, err error) {
	for _, f := range l.queue.Files() {
		s, err := f.CacheStat()
		if err != nil {
			return mmap.CacheStat{}, fmt.Errorf("count the cached pages of %s: %w", f.Path(), err)
		}
		sum.CachedPages += s.CachedPages
		sum.DirtyPages += s.DirtyPages
		sum.WritebackPages += s.WritebackPages
		sum.EvictedPages += s.EvictedPages
		sum.RecentlyEvictedPages += s.RecentlyEvictedPages
	}
	return sum, nil
}
