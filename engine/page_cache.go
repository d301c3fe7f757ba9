package engine

import (
	"fmt"

	"commitlab/engine/mmap"
)

// EvictLog flushes the commit log and asks the operating system to drop its files from the page
// cache, so that later reads come from the disk. It is intended for benchmarks. Files that another
// process has mapped remain cached; [Store.LogCache] reports how many pages remain.
func (s *Store) EvictLog() error {
	if s.reader.isClosing() {
		return fmt.Errorf("evict the commit log: %w", ErrClosing)
	}
	return s.log.Evict()
}

// LogCache reports how many pages of the commit log are in the page cache. On systems that cannot
// report this, the error wraps [errors.ErrUnsupported].
func (s *Store) LogCache() (mmap.CacheStat, error) {
	if s.reader.isClosing() {
		return mmap.CacheStat{}, fmt.Errorf("count the cached pages of the commit log: %w", ErrClosing)
	}
	return s.log.CacheStat()
}
