package commitlog

import (
	"fmt"
	"time"

	"commitlab/engine/mmap"
)

// commit writes all appended data from the transient buffers to the page cache, and returns by how
// many bytes Committed has advanced.
func (l *Log) commit() (int64, error) {
	if l.buffers == nil { // appends go directly to the page cache
		return 0, nil
	}
	l.commitMu.Lock()
	defer l.commitMu.Unlock()
	before := l.committedOffset.Load()
	err := l.commitChunks()
	committedBytes := l.committedOffset.Load() - before // a failed commit may have written a part
	if err != nil {
		l.buffers.failWaiters(err)
		return committedBytes, fmt.Errorf("commit: %w", err)
	}
	if l.opt.SyncFlush && committedBytes > 0 {
		l.zeroAhead() // makes the next syncs faster
	}
	return committedBytes, nil
}

// commitChunks writes the chunks to their files, which makes their records readable, and frees the
// finished ones. The caller holds commitMu.
func (l *Log) commitChunks() error {
	for {
		c, finished := l.buffers.oldest()
		if c == nil {
			return nil
		}
		f := c.file
		// This fails once the log is closed and its buffers are unmapped.
		if err := f.WithRegion(func(r mmap.Region) error { return l.commitChunk(c, r) }); err != nil {
			return err
		}
		if finished && c.endsFile.Load() {
			f.Seal()
		}
		l.committedOffset.Store(f.Base() + f.WritePosition())
		if !l.opt.SyncFlush { // the dispatcher need not wait for a flush
			l.opt.DispatchWaker.Wake()
		}
		if !finished {
			return nil
		}
		l.buffers.freeOldest()
	}
}

// commitChunk writes the uncommitted records of c to its file, whose region is r.
func (l *Log) commitChunk(c *chunk, r mmap.Region) error {
	f, pos := c.file, c.file.WritePosition()
	records := c.buf[pos-c.filePos : c.usedBytes.Load()]
	if len(records) == 0 {
		return nil
	}
	mayIncludeBatch := l.buffers.batchEndOffset.Load() > f.Base()+pos
	if err := writeRecords(f, r, records, mayIncludeBatch); err != nil {
		return err
	}
	f.Publish(int64(len(records)))
	return nil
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

// zeroAhead writes zeros after the committed data, if the current group commit is small and the
// previous zeros have been used up. The caller holds commitMu.
func (l *Log) zeroAhead() {
	committed := l.committedOffset.Load()
	groupBytes := committed - l.flushedOffset.Load()
	f := l.files.Find(committed)
	if f == nil || groupBytes > smallGroupBytes || committed < l.zeroedTo {
		return
	}
	// Cover the next zeroAheadGroups commits of this size, but between 256 KiB and 1 MiB.
	const minBytes = maxZeroAheadBytes / 4
	wantedBytes := min(max(zeroAheadGroups*groupBytes, minBytes), maxZeroAheadBytes)
	from := committed - f.Base()
	to := min((from+wantedBytes)&^(pageBytes-1), f.Size())
	l.zeroedTo = f.Base() + to // even if the write fails, so that it is not repeated
	err := f.WriteZeros(from, to)
	l.opt.Files.OptionalCalls.Record("zero ahead", err, "each sync also updates the file's metadata")
}

// pageBytes is the page size used to count the pages awaiting a commit or flush.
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
	thorough := now.Sub(c.lastThoroughAt) >= maxCommitDelay || l.buffers.hasWaiters()
	if thorough { // commit however little is pending
		c.lastThoroughAt = now
	} else if pagesBetween(l.committedOffset.Load(), l.Appended()) < commitLeastPages {
		return 0, nil
	}
	writtenBytes, err := l.commit()
	return int(writtenBytes), err
}
