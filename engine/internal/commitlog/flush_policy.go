package commitlog

import "time"

// Many disks serve no reads while they flush their cache, so the log is flushed in small pieces:
// after each stride. Such a flush begins no sooner than flushSpacing times the duration of the
// previous flush after that one began. A slow or busy disk thus gets fewer, larger flushes.
const flushSpacing = 4

// At the latest, the log is flushed when a quarter of ColdAfterBytes is unflushed, because the kernel
// can evict only clean pages. These limits apply to that amount.
const (
	minFlushBytes = 16 << 20 // less would waste syncs
	MaxFlushBytes = 32 << 20 // recovery has to verify what was not flushed
)

// A flushPolicy decides when the log is flushed. It performs no I/O and reads no clock.
type flushPolicy struct {
	thresholdBytes   int64 // flush at once when this much is unflushed
	fileBytes        int64
	minPages         int64 // the periodic flush needs this many, unless it is a thorough one
	thoroughInterval time.Duration
}

func newFlushPolicy(o *Options) flushPolicy {
	thresholdBytes := max(o.ColdAfterBytes/4, minFlushBytes)
	p := flushPolicy{
		thresholdBytes:   min(thresholdBytes, MaxFlushBytes),
		fileBytes:        o.Files.FileBytes,
		thoroughInterval: o.FlushThoroughInterval,
	}
	// With SyncFlush, readers see only flushed records, so a flush must not wait for more pages.
	if !o.SyncFlush {
		p.minPages = int64(o.FlushLeastPages)
	}
	return p
}

// A flushState holds everything on which the decision to flush depends.
type flushState struct {
	appended, flushed int64 // log offsets
	maxUnflushedFiles int64 // each unflushed file holds a descriptor
	hasWaiters        bool  // an append waits for the flush, or for the buffer that it frees
	strideDue         bool  // the writer has finished a stride, and the disk has time for a flush
	periodicDue       bool  // the flush interval has ended, and Log.DurableMs is not up to date
	sinceThorough     time.Duration
}

// due reports whether the log must be flushed now. A waiting append, a finished stride or too much
// unflushed data causes a flush at once. A periodic flush normally needs minPages unflushed pages.
// Once per thoroughInterval, it runs without that minimum.
func (p flushPolicy) due(s flushState) bool {
	maxUnflushedBytes := min(p.thresholdBytes, s.maxUnflushedFiles*p.fileBytes)
	if s.hasWaiters || s.strideDue || s.appended-s.flushed >= maxUnflushedBytes {
		return true
	}
	if !s.periodicDue {
		return false
	}
	return s.sinceThorough >= p.thoroughInterval || pagesBetween(s.flushed, s.appended) >= p.minPages
}

// MaxUnflushedBytes returns the number of unflushed bytes above which puts should wait. Unflushed
// data cannot leave memory, so the result is half of ColdAfterBytes, clamped to between two and four
// times the amount that triggers a flush.
func (l *Log) MaxUnflushedBytes() int64 {
	minBytes := 2 * l.policy.thresholdBytes // one flush in progress, and the next
	maxBytes := 4 * l.policy.thresholdBytes
	return min(max(l.opt.ColdAfterBytes/2, minBytes), maxBytes)
}

// FlushRoom returns how many bytes may be appended after the log offset end before puts should wait
// for a flush. The bound is MaxUnflushedBytes, or less if the files are so small that the unflushed
// ones would hold too many descriptors.
func (l *Log) FlushRoom(end int64) int64 {
	maxFiles := 2 * l.opt.MaxUnflushedFiles() // one flush in progress, and the next
	bound := min(l.MaxUnflushedBytes(), maxFiles*l.policy.fileBytes)
	unflushed := end - l.Flushed()
	return bound - unflushed
}

// putsWaitForDisk reports whether puts are probably waiting for a flush, because flushes are
// synchronous or the backlog is full. The block cache then issues fewer reads.
func (l *Log) putsWaitForDisk() bool {
	unflushedBytes := l.Appended() - l.Flushed()
	waitForSync := l.opt.SyncFlush && unflushedBytes > 0
	return waitForSync || unflushedBytes >= l.MaxUnflushedBytes()
}
