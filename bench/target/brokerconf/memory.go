package brokerconf

import (
	"fmt"
	"strings"

	"commitlab/bench/internal/human"
)

// minBuffers is the smallest useful transient pool. The current and the next log file each take a
// buffer, and a broker rejects sends while none is free.
const minBuffers = 3

// checkMemory sets c.LockedBytes to the memory that RocketMQ locks for the transient pool and for
// warmed log files. Each pool buffer has the size of a log file. It adds a finding if the total
// does not fit in the broker's memory.
func (c *checker) checkMemory() {
	var buffers, warmedFiles int64
	var uses []string
	fileBytes := max(c.effective.number("mappedFileSizeCommitLog"), 0)
	enablingKey := "warmMapedFileEnable"
	if c.effective.isTrue("transientStorePoolEnable") {
		buffers = max(c.effective.number("transientStorePoolSize"), 0)
		enablingKey = "transientStorePoolEnable"
		uses = append(uses, fmt.Sprintf("%d pool buffers", buffers))
	}
	if c.effective.isTrue("warmMapedFileEnable") {
		warmedFiles = 2 // the current file and the next one
		uses = append(uses, "at least 2 warmed files")
	}
	c.LockedBytes = (buffers + warmedFiles) * fileBytes
	memoryUnknown := c.MemoryBytes <= 0
	if memoryUnknown || c.LockedBytes < c.MemoryBytes {
		return
	}
	f := Finding{
		Consequence: Performance,
		Problem: fmt.Sprintf("%s (%s each) need %s of locked memory, but the broker has only %s of memory",
			strings.Join(uses, " and "), human.Size(fileBytes), human.Size(c.LockedBytes), human.Size(c.MemoryBytes)),
		Effect: "the broker may be killed; its heap and the page cache need memory too",
		Advice: "set " + enablingKey + "=false or, for a new store, reduce mappedFileSizeCommitLog",
	}
	if buffers*fileBytes >= c.MemoryBytes { // the pool alone is too large
		f.Consequence = NoStart
		f.Effect = "the broker does not start, because it fills the pool's buffers first"
	}
	blamedKey := enablingKey // the finding appears at the line of this key
	if buffers > 0 {
		filesInHalfOfMemory := c.MemoryBytes / 2 / fileBytes // the rest is for the heap and the page cache
		suggestSmallerPool(&f, buffers, warmedFiles, filesInHalfOfMemory)
		if _, ok := c.lastEntry["transientStorePoolSize"]; ok {
			blamedKey = "transientStorePoolSize"
		}
	}
	c.addFinding(c.lastEntry[blamedKey], f)
}

// suggestSmallerPool sets f.Fix and f.Advice to suggest a transient pool that fits in half of the
// broker's memory, unless even the smallest pool is too large.
//
// buffers and warmedFiles are the configured numbers of pool buffers and warmed log files. Each has
// the size of one log file. capacity is the number of log files that fit in half of the memory.
func suggestSmallerPool(f *Finding, buffers, warmedFiles, capacity int64) {
	roomForBuffers := capacity - warmedFiles
	switch {
	case roomForBuffers >= minBuffers:
		f.Fix = fmt.Sprint("transientStorePoolSize=", roomForBuffers)
		f.Advice = "this leaves half of the memory for the heap and the page cache"
	case capacity >= minBuffers: // the pool fits only without warmed files
		f.Fix = fmt.Sprint("transientStorePoolSize=", min(capacity, buffers))
		f.Advice = "also set warmMapedFileEnable=false, to leave half of the memory for the heap and the page cache"
	}
}
