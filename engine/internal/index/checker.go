package index

import (
	"slices"
	"sort"

	"commitlab/engine/message"
)

// A Checker compares the items that recovery would keep with consecutive records of the log. It changes
// nothing, and is used by one goroutine. Its methods may cause a memory fault.
type Checker struct {
	files   []*File        // from the one with the next item on
	plans   []recoveryPlan // one for each of those files
	next    int            // number of the next item in files[0]
	started bool

	keyHashes, itemHashes []int32 // reused for each record
}

// NewChecker returns a Checker. RecoverableEnd must have been called, and Recover must not.
func (s *Set) NewChecker() *Checker {
	return &Checker{files: s.Files()[:len(s.recoveryPlans)], plans: s.recoveryPlans, next: 1}
}

// Matches reports whether the items that point into rec are those of its keys. Repeated items and items
// for tags are accepted, and so are keys that are missing past the end of the index. Records must be
// passed in log order.
func (c *Checker) Matches(rec *message.Record) bool {
	if !c.started {
		c.started = true
		c.seek(rec.PhysicalOffset)
	}
	c.itemHashes = c.itemHashes[:0]
	item, more := c.peek()
	for ; more && item.Physical < rec.PhysicalOffset+int64(rec.Size); item, more = c.peek() {
		c.next++
		if item.Physical > rec.PhysicalOffset {
			return false
		}
		if item.Physical == rec.PhysicalOffset { // an earlier item may point into a skipped range
			c.itemHashes = append(c.itemHashes, item.Hash)
		}
	}

	properties := rec.Properties.DispatchValues()
	keys := Record{Topic: rec.Topic, UniqueKey: properties.UniqueKey, Keys: properties.Keys}
	c.keyHashes = keys.appendHashes(c.keyHashes[:0])
	if slices.Equal(c.keyHashes, c.itemHashes) {
		return true
	}
	slices.Sort(c.keyHashes)
	slices.Sort(c.itemHashes)
	for _, hash := range c.itemHashes {
		if _, isKey := slices.BinarySearch(c.keyHashes, hash); !isKey && hash != message.TagsIndexHash(rec.Topic, properties.Tags) {
			return false
		}
	}
	if !more || !message.TransactionOf(rec.SysFlag).Indexed() {
		return true
	}
	return !slices.ContainsFunc(c.keyHashes, func(hash int32) bool {
		_, isIndexed := slices.BinarySearch(c.itemHashes, hash)
		return !isIndexed
	})
}

// seek moves to the first item that points at or past a log offset.
func (c *Checker) seek(offset int64) {
	for len(c.plans) > 0 && c.plans[0].endPhysical < offset {
		c.files, c.plans = c.files[1:], c.plans[1:]
	}
	if len(c.files) > 0 {
		f := c.files[0]
		c.next = 1 + sort.Search(c.plans[0].keepItems, func(i int) bool { return f.layout.Item(f.mapped, i+1).Physical >= offset })
	}
}

// peek returns the next item, if there is one.
func (c *Checker) peek() (item Item, ok bool) {
	for len(c.plans) > 0 && c.next > c.plans[0].keepItems {
		c.files, c.plans, c.next = c.files[1:], c.plans[1:], 1
	}
	if len(c.files) == 0 {
		return Item{}, false
	}
	return c.files[0].layout.Item(c.files[0].mapped, c.next), true
}
