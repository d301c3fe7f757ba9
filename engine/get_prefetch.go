package engine

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// While Get decodes a record, it prefetches about prefetchBytes of the following records into the
// CPU cache, so that the wait for memory overlaps with decoding. Short message bodies are then also
// in the CPU cache when the caller reads them.
const (
	prefetchBytes = 4 << 10
	// If a record is longer than maxWholeRecordBytes, only its first and last recordEdgeBytes are
	// prefetched, which Get decodes first. The CPU loads the rest by itself during the checksum.
	maxWholeRecordBytes = 2 << 10
	recordEdgeBytes     = 96
)

// A prefetcher loads the records of consecutive queue entries into the CPU cache, shortly before
// they are decoded. The zero value prefetches nothing.
type prefetcher struct {
	entryCount int // number of entries whose records are to be prefetched

	nextEntry  int   // index of the first entry that has not been prefetched
	aheadBytes int64 // prefetched, but not decoded yet
}

// Advance keeps about prefetchBytes of upcoming records in the CPU cache. Call it for each of the
// entries in turn, with that entry as current. Each call continues where the previous one stopped.
func (p *prefetcher) Advance(log *commitlog.Log, entries *consumequeue.Entries, current consumequeue.Entry) {
	for p.nextEntry < p.entryCount && p.aheadBytes < prefetchBytes {
		e := entries.At(p.nextEntry)
		if e.Size <= maxWholeRecordBytes {
			log.Prefetch(e.PhysicalOffset, int64(e.Size))
		} else { // decoding reads only the two ends of a long record
			log.Prefetch(e.PhysicalOffset, recordEdgeBytes)
			log.Prefetch(e.PhysicalOffset+int64(e.Size)-recordEdgeBytes, recordEdgeBytes)
		}
		p.aheadBytes += prefetchSize(e)
		p.nextEntry++
	}
	p.aheadBytes -= prefetchSize(current) // its record is no longer ahead of the caller
}

// prefetchSize returns the number of bytes that Advance loads for the queue entry e.
func prefetchSize(e consumequeue.Entry) int64 {
	if e.Size <= maxWholeRecordBytes {
		return int64(e.Size)
	}
	return 2 * recordEdgeBytes
}
