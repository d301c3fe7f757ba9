package budget

// fixedMemoryBytes is about what a small store needs for its populate window, the slots of its
// index, the ends of its consume queues and the Go runtime.
const fixedMemoryBytes = 96 << 20

// The limits of the shares in a Memory.
const (
	minCacheBytes      = 4 << 20
	maxBlockCacheBytes = 512 << 20
)

// CachedLogBytes returns how much of the log fits in the page cache, given the bytes of memory and
// whether old records are read with direct I/O.
func CachedLogBytes(memory int64, directReads bool) int64 {
	const (
		percentOfTotal     = 40 // as in RocketMQ
		percentOfAvailable = 80 // higher, because old records then bypass the page cache
	)
	if !directReads {
		return memory / 100 * percentOfTotal
	}
	// Subtract the store's other needs, but leave at least a quarter of the memory available.
	minAvailable := memory / 4
	available := max(memory-fixedMemoryBytes, minAvailable)
	return available / 100 * percentOfAvailable
}

// A Memory divides the memory among the caches of a store, in bytes. A share of 0 is left to the
// kernel.
//
// The block cache is empty unless old records are being read, so the log's share includes it. The
// log gives up to half of its share back while free memory is short; see commitlog.PageCache.
type Memory struct {
	Log           int64 // the newest records, in the page cache
	BlockCache    int64 // old records, in the block cache
	Index         int64 // the newest items, in the page cache
	MaxIndexExtra int64 // the part of the log's share that a larger index may take
	QueuedLog     int64 // the length of log whose queue entries stay in the page cache
}

// DivideMemory returns the size of each cache, given that logBytes of the log stay in the page
// cache. Without direct reads only Log is set, because the kernel decides what stays cached.
func DivideMemory(logBytes int64, directReads bool) Memory {
	if !directReads {
		return Memory{Log: logBytes}
	}
	return Memory{
		Log:           logBytes,
		BlockCache:    min(max(logBytes/2, minCacheBytes), maxBlockCacheBytes),
		Index:         max(logBytes/8, minCacheBytes),
		MaxIndexExtra: logBytes / 8 * 3, // with its own eighth, the index can reach half of logBytes
		QueuedLog:     2 * logBytes,
	}
}
