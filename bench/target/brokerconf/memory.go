package brokerconf

import (
	"fmt"
	"strings"

	"commitlab/bench/internal/human"
)

// checkMemory computes how much memory the store locks for the transient pool and for warmed files.
// It adds a finding if that amount does not fit in the broker's memory.
func (c *checker) checkMemory() {
	var buffers, files int64
	var parts []string
	size := max(c.used.number("mappedFileSizeCommitLog"), 0)
	key := "warmMapedFileEnable"
	if c.used.on("transientStorePoolEnable") {
		buffers = max(c.used.number("transientStorePoolSize"), 0)
		key = "transientStorePoolEnable"
		parts = append(parts, fmt.Sprintf("%d pool buffers", buffers))
	}
	if c.used.on("warmMapedFileEnable") {
		files = 2 // the current file and the next one
		parts = append(parts, "at least 2 warmed files")
	}
	c.LockedBytes = (buffers + files) * size
	if c.MemoryBytes <= 0 || c.LockedBytes < c.MemoryBytes {
		return
	}
	f := Finding{
		Consequence: Performance,
		Problem: fmt.Sprintf("%s (%s each) need %s of locked memory, but the broker has only %s of memory",
			strings.Join(parts, " and "), human.Size(size), human.Size(c.LockedBytes), human.Size(c.MemoryBytes)),
		Effect: "the broker may be killed; its heap and the page cache need memory too",
		Advice: "set " + key + "=false or, for a new store, reduce mappedFileSizeCommitLog",
	}
	if buffers*size >= c.MemoryBytes {
		f.Consequence = NoStart
		f.Effect = "the broker does not start, because it fills the pool's buffers first"
	}
	if buffers > 0 {
		suggestSmallerPool(&f, buffers, files, c.MemoryBytes/2/size)
		if _, ok := c.last["transientStorePoolSize"]; ok {
			key = "transientStorePoolSize"
		}
	}
	c.add(c.last[key], f)
}

// suggestSmallerPool gives a finding a fix, if a pool can fit in half of the memory. That half has
// room for the given number of buffers or warmed files.
func suggestSmallerPool(f *Finding, buffers, warmedFiles, room int64) {
	// When a file fills up, the pool needs a buffer for that file until it is committed, one for
	// the new file, and one for the file that is allocated in advance.
	const leastBuffers = 3
	switch {
	case room-warmedFiles >= leastBuffers:
		f.Fix = fmt.Sprint("transientStorePoolSize=", room-warmedFiles)
		f.Advice = "this leaves half of the memory for the heap and the page cache"
	case room >= leastBuffers:
		f.Fix = fmt.Sprint("transientStorePoolSize=", min(room, buffers))
		f.Advice = "also set warmMapedFileEnable=false, to leave half of the memory for the heap and the page cache"
	}
}
