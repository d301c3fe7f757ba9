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

// planRequest returns the consecutive pages that one request should read. The range starts as the
// first page of needed, which must not be empty. It grows in both directions over needed and wanted
// pages, until reading a gap would cost more than a separate request.
func planRequest(needed, wanted pageSet) pageSet {
	const maxGapPages = requestBytes / pageBytes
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

// itemsToServe returns how many records a consumer gets in one call. It always gets the cachedItems
// that need no new read. It gets up to maxFromDisk in any case, but that allowance drops to one
// when over an eighth of the frames are reserved.
//
// The rule slows the leading consumers, so that all stay close enough in the log to share the
// cache.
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
	accounts map[int64]account // by the log offset of the block
	missCost int64             // the cost of all reads in accounts that went to the disk
}

type account struct {
	cost  int64 // since the block was last found worth loading
	dense bool  // it has been found worth loading
}

// charge adds the cost of reading pages to a block's account, and reports whether the account now
// exceeds the cost of loading the whole block. Cache hits count too, so that a scan keeps reading
// ahead.
//
// All accounts are cleared when the misses have cost more than roomBytes, the available cache
// memory. The selected blocks therefore fit in the cache, and random reads of a large log select
// none.
func (t *tally) charge(blockOffset int64, pages pageSet, miss bool, roomBytes int64) bool {
	// Hits add accounts but no missCost, so the number of accounts needs its own limit.
	tooManyAccounts := int64(len(t.accounts)) > roomBytes/pageBytes
	full := t.missCost > roomBytes || tooManyAccounts
	if t.accounts == nil || full {
		*t = tally{accounts: make(map[int64]account)}
	}
	cost := requestBytes + int64(pages.len())*pageBytes // a fixed cost per request, plus the bytes
	if miss {
		t.missCost += cost
	}
	blockAccount := t.accounts[blockOffset]
	blockAccount.cost += cost
	const wholeBlockCost = requestBytes + BlockBytes
	worthLoading := blockAccount.cost > wholeBlockCost
	if worthLoading {
		blockAccount = account{dense: true} // the cost starts again from 0
	}
	t.accounts[blockOffset] = blockAccount
	return worthLoading
}
