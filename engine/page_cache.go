package engine

import (
	"fmt"

	"commitlab/engine/mmap"
)

// EvictLog makes the commit log durable and asks the system to drop its files from the
// page cache, so that what is read next comes from the disk. It is for measurements;
// files that other processes have mapped stay cached. LogCache returns what has stayed.
func (s *Store) EvictLog() error {
	if s.reader.isClosing() {
		return fmt.Errorf("evict the commit log: %w", ErrClosing)
	}
	return s.log.Evict()
}

// LogCache counts the pages of the commit log's files in the page cache. Where the
// system has no such call, the error wraps errors.ErrUnsupported.
func (s *Store) LogCache() (mmap.CacheStat, error) { return s.log.CacheStat() }
