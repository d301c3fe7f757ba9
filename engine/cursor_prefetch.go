package engine

import (
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/mmap"
)

// While a cursor decodes a record, it prefetches a later one into the CPU cache, so that the wait for
// memory overlaps with decoding. It stays about prefetchBytes ahead.
const (
	prefetchBytes      = 4 << 10
	maxPrefetchRecords = 8
	// Short records are prefetched in groups of about groupBytes. Each may lie in another page, and the CPU
	// can then look up their addresses in parallel. Larger groups exhaust its buffers.
	groupBytes = 1 << 10
	// maxPrefetchedBytes is how much of a longer record is prefetched. The copy prefetches the rest.
	maxPrefetchedBytes = 2 << 10
)

// A prefetcher loads the records of consecutive queue entries into the CPU cache, shortly before
// they are copied. The zero value prefetches nothing.
type prefetcher struct {
	distance  int // number of records that are prefetched but not decoded
	group     int // number of records that are prefetched at once
	dueAt     int // index of the entry at which the next group is prefetched
	next, end int // indexes of the entries that are left to prefetch
	// upcoming is a record that is a group by itself. Prefetching all of it at once would make the CPU wait,
	// so that is left to the copy of the current record.
	upcoming []byte
}

// newPrefetcher returns a prefetcher for a batch of count messages, of which the first done have been
// prefetched. If the reader is expected to continue, it also prefetches the first records of the next batch.
func newPrefetcher(entries *consumequeue.Entries, done, count int, continues bool) prefetcher {
	recordBytes := min(max(int(entries.At(0).Size), 1), maxPrefetchedBytes)
	distance := min(prefetchBytes/recordBytes, maxPrefetchRecords)
	if continues {
		count += distance
	}
	return prefetcher{distance: distance, group: max(groupBytes/recordBytes, 1), next: done, end: min(count, entries.Len())}
}

// advance prefetches the records that follow the one of entry i.
func (p *prefetcher) advance(source *recordSource, entries *consumequeue.Entries, i int) {
	if i >= p.dueAt {
		p.prefetchGroup(source, entries, i)
	}
}

func (p *prefetcher) prefetchGroup(source *recordSource, entries *consumequeue.Entries, i int) {
	p.dueAt = i + min(p.group, p.distance)
	p.upcoming = nil
	next, end := p.next, min(p.end, i+p.distance+1)
	if next >= end {
		return
	}
	p.next = end
	last := entries.At(end - 1)
	for ; next < end; next++ {
		e := entries.At(next)
		size := int64(e.Size)
		if rest := last.End() - e.PhysicalOffset; 0 <= rest && rest <= groupBytes { // the records lie together
			size, next = rest, end
		} else if size > maxPrefetchedBytes {
			source.log.Prefetch(e.End()-1, 1) // the checksum, which is needed first
			size = maxPrefetchedBytes
		}
		b := source.mappedFrom(e.PhysicalOffset)
		switch {
		case uint64(size) > uint64(len(b)): // in another file
			source.log.Prefetch(e.PhysicalOffset, size)
		case p.group == 1 && e.Size <= maxPrefetchedBytes && next >= end-1:
			mmap.Prefetch(b[:min(size, 1)])
			p.upcoming = b
		default:
			mmap.Prefetch(b[:size])
		}
	}
}
