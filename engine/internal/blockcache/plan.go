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
	// requestBytes is how many bytes are worth reading to save one request: a disk's rate of bytes,
	// divided by its rate of requests. That is 16 to 128 KiB for most SSDs and cloud volumes.
	requestBytes = 64 << 10
)

// A pageSet has one bit for each page of a block.
type pageSet uint64

const allPages pageSet = 1<<blockPages - 1

// pageRange returns the pages [from, to).
func pageRange(from, to int) pageSet { return (1<<(to-from) - 1) << from }

// pagesCovering returns the pages that hold the bytes [from, to) of a block.
func pagesCovering(from, to int64) pageSet {
	return pageRange(int(from/pageBytes), int(roundUpToPage(to)/pageBytes))
}

func roundUpToPage(n int64) int64 { return (n + pageBytes - 1) &^ (pageBytes - 1) }

func (s pageSet) has(page int) bool { return s&(1<<page) != 0 }

func (s pageSet) len() int   { return bits.OnesCount64(uint64(s)) }
func (s pageSet) first() int { return bits.TrailingZeros64(uint64(s)) }
func (s pageSet) end() int   { return bits.Len64(uint64(s)) }

// all iterates over the page numbers in ascending order.
func (s pageSet) all(yield func(int) bool) {
	for s != 0 {
		if !yield(s.first()) {
			return
		}
		s &= s - 1 // removes the first page
	}
}

// planRequest returns the consecutive pages to read for the first of the needed pages, of which
// there must be one. It includes further needed or wanted pages on both sides, up to the first gap
// that costs more than a request.
func planRequest(needed, wanted pageSet) pageSet {
	const gap = requestBytes / pageBytes
	wanted |= needed
	from, to := needed.first(), needed.first()+1
	after := wanted &^ pageRange(0, to)
	for page := range after.all {
		if page-to > gap {
			break
		}
		to = page + 1
	}
	for {
		before := wanted & pageRange(0, from)
		if before == 0 || from-before.end() > gap {
			break
		}
		from = before.end() - 1
	}
	return pageRange(from, to)
}

// portion returns how many of its next records a consumer gets, if the given number of them is
// cached and it may read fromDisk of them. Consumers that take turns would drift apart in the log
// until the range between them no longer fits in the cache. So those that lag get all that is
// cached, and once an eighth of the frames is reserved, those that lead get as little as possible.
func portion(cached, fromDisk, reserved, capacity int) int {
	if reserved > capacity/8 {
		return max(cached, 1)
	}
	return max(cached, fromDisk)
}

// A tally decides when reads that were not announced justify loading their whole block: when they
// have cost as much as that would. Neither scattered nor dense reads then cost more than about
// twice their minimum. The zero value is ready for use.
type tally struct {
	accounts map[int64]account // by the log offset of the block
	missed   int64             // the cost of all reads in accounts that went to the disk
}

type account struct {
	cost  int64 // since the block was last found worth loading
	dense bool  // it has been found worth loading
}

// charge adds a read of some pages to a block's account, and reports whether the block is worth
// loading. A read that the cache has served counts too, so that a scan keeps reading ahead.
//
// The tally starts again whenever the misses have cost as much as filling the given room in the
// cache. The blocks that it selects therefore fit in that room, and random reads of a large log
// never add up.
func (t *tally) charge(block int64, pages pageSet, miss bool, roomBytes int64) bool {
	full := t.missed > roomBytes || int64(len(t.accounts)) > roomBytes/pageBytes
	if t.accounts == nil || full {
		*t = tally{accounts: make(map[int64]account)}
	}
	cost := requestBytes + int64(pages.len())*pageBytes
	if miss {
		t.missed += cost
	}
	a := t.accounts[block]
	a.cost += cost
	worth := a.cost > requestBytes+BlockBytes
	if worth {
		a = account{dense: true}
	}
	t.accounts[block] = a
	return worth
}
