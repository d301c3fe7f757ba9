package budget

// fixedMemoryBytes is about what a small store needs for its populate window, the slots of its
// index, the ends of its consume queues and the Go runtime.
const fixedMemoryBytes = 96 << 20

// RecentLogBytes returns how much of the end of the log can be expected to stay in the page cache,
// given the bytes of memory and whether old records are read with direct I/O.
func RecentLogBytes(memory int64, directReads bool) int64 {
	const percent = 40 // as in RocketMQ
	if directReads {
		// Subtract the store's other needs, but leave at least a quarter of the memory.
		memory = max(memory-fixedMemoryBytes, memory/4)
	}
	return memory / 100 * percent
}

// BlockCacheBytes returns the largest size of the block cache, given the result of RecentLogBytes.
// The cache is empty unless uncached records are being read.
func BlockCacheBytes(recentLogBytes int64) int64 { return min(max(recentLogBytes, 4<<20), 512<<20) }
