package blockcache

import (
	"math/bits"

	"commitlab/engine/mmap"
)

const (
	pageBytes  = mmap.DirectAlignment
	blockPages = 64
	// BlockBytes is the size and alignment, within a file, of the ranges that no request crosses.
	BlockBytes = blockPages * pageBytes
	// RequestCostBytes is how many bytes are worth reading to save one request: a disk's rate of
	// bytes, divided by its rate of requests. That is 16 to 128 KiB for most SSDs and cloud
	// volumes.
	RequestCostBytes = 64 << 10
)

// A pageSet has one bit for each page of a block.
type pageSet uint64

const (
	noPages  pageSet = 0
	allPages pageSet = 1<<blockPages - 1
)

// pageRange returns the pages [from, to).
func pageRange(from, to int) pageSet {
	lowBits := pageSet(1)<<(to-from) - 1
	return lowBits << from
}

// pagesCovering returns the pages that hold the bytes [from, to) of a block.
func pagesCovering(from, to int64) pageSet {
	return pageRange(int(from/pageBytes), int(roundUpToPage(to)/pageBytes))
}

func roundUpToPage(n int64) int64 { return (n + pageBytes - 1) &^ (pageBytes - 1) }

func (s pageSet) has(page int) bool { return s&(1<<page) != 0 }

func (s pageSet) len() int { return bits.OnesCount64(uint64(s)) }

// first returns the lowest page number in s.
func (s pageSet) first() int { return bits.TrailingZeros64(uint64(s)) }

// end returns the highest page number in s, plus one.
func (s pageSet) end() int { return bits.Len64(uint64(s)) }

// all iterates over the page numbers in ascending order.
func (s pageSet) all(yield func(int) bool) {
	for s != noPages {
		if !yield(s.first()) {
			return
		}
		s &= s - 1 // removes the first page
	}
}

// planRequest returns the consecutive pages of a block that one disk request should read. needed
// holds the pages to read now, and must not be empty. wanted holds those that readers will need
// later.
//
// The range starts as the first needed page. It grows in both directions over the pages of both
// sets, until reading a gap would cost more than a separate request. For example, needed {5} and
// wanted {2, 9, 40} give the pages 2 to 9.
func planRequest(needed, wanted pageSet) pageSet {
	const maxGapPages = RequestCostBytes / pageBytes
	wanted |= needed
	from, to := needed.first(), needed.first()+1
	laterPages := wanted &^ pageRange(0, to)
	for page := range laterPages.all {
		if gapPages := page - to; gapPages > maxGapPages {
			break
		}
		to = page + 1
	}
	for {
		earlierPages := wanted & pageRange(0, from)
		gapPages := from - earlierPages.end()
		if earlierPages == noPages || gapPages > maxGapPages {
			break
		}
		from = earlierPages.end() - 1 // the nearest earlier page
	}
	return pageRange(from, to)
}

// itemsToServe returns how many records a consumer gets in one call. It gets its first cachedItems
// records, which need no new disk read, or maxFromDisk records if that is more.
//
// When readers have reserved over an eighth of the cache's frames (page buffers), 1 replaces
// maxFromDisk. This slows the consumers that are furthest ahead, because they have the cache
// misses. All consumers then stay close enough in the log to share the cache.
func itemsToServe(cachedItems, maxFromDisk, reservedFrames, totalFrames int) int {
	if reservedFrames > totalFrames/8 {
		return max(cachedItems, 1)
	}
	return max(cachedItems, maxFromDisk)
}

// A tally decides when reads that were not announced justify loading their whole block: when they
// have cost as much as that would. Neither scattered nor dense reads then cost more than about
// twice their minimum. The zero value is ready for use.
type tally struct {
	costs map[int64]int64 // by the log offset of the block
	total int64
}

// addRead adds the cost of reading pages from the disk to a block's running total, and reports
// whether that now exceeds the cost of loading the whole block. Costs are in bytes. For example, one
// page costs 64+4 KiB and a block 64+256 KiB, so the fifth one-page read returns true. roomBytes is
// the available cache memory.
func (t *tally) addRead(blockOffset int64, pages pageSet, roomBytes int64) bool {
	if t.costs == nil || t.total > roomBytes {
		// Forget the earlier reads. Otherwise even random reads of a large log would add up, and
		// load more blocks than fit in the cache.
		*t = tally{costs: make(map[int64]int64)}
	}
	cost := RequestCostBytes + int64(pages.len())*pageBytes
	t.total += cost
	t.costs[blockOffset] += cost
	worthLoading := t.costs[blockOffset] > RequestCostBytes+BlockBytes
	if worthLoading {
		delete(t.costs, blockOffset)
	}
	return worthLoading
}
