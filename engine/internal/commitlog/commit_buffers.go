package commitlog

import (
	"fmt"
	"time"

	"commitlab/engine/internal/segment"
)

// commit writes all appended data from the transient buffers to the page cache, file by file, and
// returns the number of bytes written.
func (l *Log) commit() (int64, error) {
	if l.transientPool == nil { // appends go directly to the page cache
		return 0, nil
	}
	l.commitMu.Lock()
	defer l.commitMu.Unlock()
	var writtenBytes int64
	for {
		offset := l.committedOffset.Load()
		f := l.files.Find(offset)
		if f == nil { // all files are committed
			return writtenBytes, nil
		}
		n, err := f.Commit()
		// Publish the progress before checking err: a failed commit may have written a part.
		writtenBytes += n
		l.committedOffset.Store(f.Base() + f.ReadPosition())
		if !l.opt.SyncFlush { // the dispatcher need not wait for a flush
			l.opt.DispatchWaker.Wake()
		}
		if err != nil {
			l.transientPool.FailWaiters(err)
			return writtenBytes, fmt.Errorf("commit: %w", err)
		}
		if f.ReadPosition() < f.Size() { // f is the last file with data
			if l.opt.SyncFlush && writtenBytes > 0 {
				l.zeroAhead(f) // makes the next syncs faster
			}
			return writtenBytes, nil
		}
	}
}

// The first write to a block changes the file's metadata, so its sync takes two more requests, one
// after the other. A small group commit therefore also writes zeros to the blocks that follow it,
// and the next groups only overwrite those. That doubles the bytes written, which pays as long as a
// group takes less time to transfer than two requests do. Faster disks mostly have both a higher
// throughput and a lower latency, so that size varies much less than either.
const (
	smallGroupBytes = 160 << 10
	// Reads wait for the zeros, so these cover only some groups, and at most maxZeroAheadBytes.
	zeroAheadGroups   = 24
	maxZeroAheadBytes = 1 << 20
)

// zeroAhead speeds up the next group commits by writing zeros after the committed data of f. Their
// syncs then overwrite existing blocks, and need not update the file's metadata. Each block is
// written twice this way, so zeroAhead does nothing unless the current group commit is small.
func (l *Log) zeroAhead(f *segment.File) {
	groupBytes := l.committedOffset.Load() - l.flushedOffset.Load()
	if groupBytes > smallGroupBytes {
		return
	}
	// Cover the next zeroAheadGroups commits of this size, but between 256 KiB and 1 MiB.
	const minBytes = maxZeroAheadBytes / 4
	wantedBytes := max(zeroAheadGroups*groupBytes, minBytes)
	err := f.ZeroAhead(min(wantedBytes, maxZeroAheadBytes))
	l.opt.Files.OptionalCalls.Record("zero ahead", err, "each sync also updates the file's metadata")
}

// pageBytes is the page size used to count the pages awaiting a commit or flush, and to size reads
// of uncached records.
const pageBytes = 4096

// pagesBetween returns the number of page boundaries between two log offsets.
func pagesBetween(from, to int64) int64 { return to/pageBytes - from/pageBytes }

// Buffered appends are written to the file once commitLeastPages pages have accumulated, or at the
// latest after maxCommitDelay. Both values are RocketMQ's defaults.
const (
	commitLeastPages = 4
	maxCommitDelay   = 200 * time.Millisecond
)

// committer is the background service that periodically writes the transient buffers to the page
// cache. It runs only with asynchronous flush.
type committer struct {
	log            *Log
	lastThoroughAt time.Time // time of the last commit that ignored commitLeastPages
}

// Name implements service.Service.
func (c *committer) Name() string { return "commit" }

// Step commits the transient buffers if enough pages are pending, enough time has passed, or an
// append is waiting for a buffer. It returns the number of bytes written.
func (c *committer) Step(now time.Time) (int, error) {
	l := c.log
	thorough := now.Sub(c.lastThoroughAt) >= maxCommitDelay || l.transientPool.HasWaiters()
	if thorough { // commit however little is pending
		c.lastThoroughAt = now
	} else if pagesBetween(l.committedOffset.Load(), l.Appended()) < commitLeastPages {
		return 0, nil
	}
	writtenBytes, err := l.commit()
	return int(writtenBytes), err
}
