package coldread

import (
	"math/bits"
	"sync/atomic"
	"time"
)

// cacheGuesses decides when a reader asks the kernel whether its records are cached. Asking costs
// about as much as reading a cached record. Not asking risks page faults, which hold up other
// goroutines.
//
// The log is divided into zones. After the answer "cached", readers may read trustedPages of that zone
// before the next question. Pages that were read too fast to have come from a disk do not count. A miss puts
// the zone in doubt, and every reader then asks.
//
// It is safe for concurrent use. Concurrent updates can overwrite each other, which only moves a
// question.
type cacheGuesses struct {
	// shortestFault is the least time that a page fault waits for a disk.
	shortestFault time.Duration
	zoneShift     int
	zones         [4096]atomic.Uint64 // by the zone's number modulo the length; see load
}

const (
	// trustedPages limits the page faults that a wrong guess causes in one zone. The read that uses them
	// up may exceed the limit.
	trustedPages = 64
	// doubtedReads is how many answers "cached" in a row end a doubt. A few prove nothing, because
	// what one consumer has loaded can hold the next records of hundreds of queues.
	doubtedReads = 1024
)

// newCacheGuesses returns guesses for a log of which about cachedBytes stay in memory.
func newCacheGuesses(cachedBytes int64) *cacheGuesses {
	// Only a few zones should be partly cached, but each must be read often enough to gain trust.
	zoneBytes := min(max(cachedBytes/8, 1<<20), 64<<20)
	return &cacheGuesses{shortestFault: 10 * time.Microsecond, zoneShift: bits.Len64(uint64(zoneBytes)) - 1}
}

// load returns the credit of a zone: the number of pages that may be read without asking, or if
// negative, of the answers that are missing to end a doubt. A slot holds it in its lowest 16 bits,
// and the zone's number in the others.
func (c *cacheGuesses) load(zone int64) (credit int64) {
	slot := int64(c.zones[uint64(zone)%uint64(len(c.zones))].Load())
	if slot>>16 != zone {
		return 0
	}
	return int64(int16(slot))
}

func (c *cacheGuesses) store(zone, credit int64) {
	c.zones[uint64(zone)%uint64(len(c.zones))].Store(uint64(zone<<16 | credit&0xffff))
}

// inDoubt reports whether there has recently been a miss near a log offset.
func (c *cacheGuesses) inDoubt(offset int64) bool { return c.load(offset>>c.zoneShift) < 0 }

// trusts reports whether n bytes at a log offset may be read without asking.
func (c *cacheGuesses) trusts(offset, n int64) bool {
	return c.load(offset>>c.zoneShift) >= max(n/pageBytes, 1)
}

// spend counts pages that were read without asking, from a log offset on.
func (c *cacheGuesses) spend(offset, pages int64) {
	zone := offset >> c.zoneShift
	if credit := c.load(zone); credit > 0 {
		c.store(zone, max(credit-pages, 0))
	}
}

// noteHit notes that a reader has found its records at a log offset cached.
func (c *cacheGuesses) noteHit(offset int64) {
	zone := offset >> c.zoneShift
	if credit := c.load(zone); credit < 0 {
		c.store(zone, credit+1)
	} else {
		c.store(zone, trustedPages)
	}
}

// noteMiss notes that a page at a log offset is not cached. The kernel evicts a log roughly in its
// order, and consumers read it in that order, so the next zone is in doubt too.
func (c *cacheGuesses) noteMiss(offset int64) {
	zone := offset >> c.zoneShift
	c.store(zone, -doubtedReads)
	c.store(zone+1, -doubtedReads)
}

// A Guess is a read of some records, in the order of the log, about which the kernel was not asked.
type Guess struct {
	offset          int64         // of the first record
	began           time.Duration // since clockStart
	pages, nextPage int64
}

// clockStart lets a reader take the time with time.Since, which is twice as fast as time.Now.
var clockStart = time.Now()

// AssumeCached reports whether about n bytes of records, between the log offsets first and last,
// should be read from the mapping without asking the kernel. A caller that does so must add each record
// to the guess, and call CountAssumed afterwards. Options.Enabled must be set.
func (l *Loader) AssumeCached(first, last, n int64) (Guess, bool) {
	if l.guesses.inDoubt(last) || !l.guesses.trusts(first, n) {
		return Guess{}, false
	}
	return Guess{offset: first, began: time.Since(clockStart)}, true
}

// Add counts the pages of a record, except one that it shares with the previous record.
func (g *Guess) Add(offset, size int64) {
	endPage := int64(uint64(offset+size-1)/pageBytes) + 1
	g.pages += max(endPage-max(int64(uint64(offset)/pageBytes), g.nextPage), 0)
	g.nextPage = endPage
}

// CountAssumed notes the most page faults that a finished guess can have cost. That is one for each
// page, as far as they fit in the time that it took.
func (l *Loader) CountAssumed(g Guess) {
	elapsed := time.Since(clockStart) - g.began
	if faults := min(g.pages, int64(elapsed/l.guesses.shortestFault)); faults > 0 {
		l.guesses.spend(g.offset, faults)
	}
}
