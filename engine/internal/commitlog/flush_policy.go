package commitlog

import "time"

// The log is flushed when a quarter of what it keeps in the page cache is unflushed, because only
// flushed data can be dropped. These limits apply to that amount.
const (
	leastFlushBytes = 16 << 20 // less would waste syncs
	MostFlushBytes  = 32 << 20 // recovery has to verify what was not flushed
)

// A flushPolicy decides when the log is flushed. It performs no I/O and reads no clock.
type flushPolicy struct {
	bytes      int64 // flush at once when this much is unflushed
	fileBytes  int64
	leastPages int64 // the periodic flush needs this many, unless it is a thorough one
	thorough   time.Duration
}

func newFlushPolicy(o *Options) flushPolicy {
	p := flushPolicy{
		bytes:     min(max(o.ColdAfterBytes/4, leastFlushBytes), MostFlushBytes),
		fileBytes: o.Files.FileBytes,
		thorough:  o.FlushThoroughInterval,
	}
	if !o.SyncFlush { // otherwise readers see only flushed records
		p.leastPages = int64(o.FlushLeastPages)
	}
	return p
}

// A flushState holds everything on which the decision to flush depends.
type flushState struct {
	appended, flushed int64 // log offsets
	mostFiles         int64 // that may be unflushed, since each holds a descriptor
	awaited           bool  // an append waits for the flush, or for the buffer that it frees
	periodic          bool  // the flush interval has ended, and Log.DurableMs is not up to date
	sinceThorough     time.Duration
}

// due reports whether the log must be flushed now.
func (p flushPolicy) due(s flushState) bool {
	mostUnflushed := min(p.bytes, s.mostFiles*p.fileBytes)
	if s.awaited || s.appended-s.flushed >= mostUnflushed {
		return true
	}
	if !s.periodic {
		return false
	}
	return s.sinceThorough >= p.thorough || pagesBetween(s.flushed, s.appended) >= p.leastPages
}

// MaxBacklog returns the number of unflushed bytes above which puts should wait. Such data cannot
// leave memory, so it is limited to what a PageCache keeps when memory is short, but it allows at
// least for one flush in progress and for the next.
func (l *Log) MaxBacklog() int64 {
	least, most := 2*l.policy.bytes, 4*l.policy.bytes
	return min(max(l.opt.ColdAfterBytes/2, least), most)
}

// putsWaitForDisk reports whether reads of old data should leave the disk to a flush.
func (l *Log) putsWaitForDisk() bool {
	unflushed := l.Appended() - l.Flushed()
	waitForSync := l.opt.SyncFlush && unflushed > 0
	return waitForSync || unflushed >= l.MaxBacklog()
}
