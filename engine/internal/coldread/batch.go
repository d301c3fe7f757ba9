package coldread

import "commitlab/engine/internal/blockcache"

const (
	// loadBlockBytes is the unit in which consumers load the page cache. A disk transfers that much
	// in about the time of one request. So a lone consumer of a sparse queue loses little by it, and
	// consumers of many queues share their requests.
	loadBlockBytes = blockcache.RequestCostBytes
	// scanBytes is the least that is loaded right after cached data. The consumers of other queues
	// have then probably passed there, and will need all that follows.
	scanBytes = 8 * loadBlockBytes
	// maxLoadBytes limits the size that is believed of a queue entry, which may be corrupt.
	maxLoadBytes = 8 << 20
)

// A Batch is the parts of the log that hold some records of a queue. Records that are close together
// share a part. The zero value is empty.
type Batch struct{ ranges []fileRange }

// Reset empties the batch, and keeps its memory.
func (b *Batch) Reset() {
	clear(b.ranges)
	b.ranges = b.ranges[:0]
}

// Requests returns the number of disk requests that the batch needs if none of it is cached.
func (b *Batch) Requests() int { return len(b.ranges) }

// Plan sets b to the parts of the log that hold the given records. It leaves out those that are not
// in the log.
func (l *Loader) Plan(b *Batch, records []blockcache.Item) {
	b.Reset()
	for _, record := range records {
		f := l.files.Find(record.Offset)
		if f == nil {
			continue
		}
		pos := record.Offset - f.Base()
		end := min(pos+min(record.Size, maxLoadBytes), f.WritePosition())
		if end <= pos {
			continue
		}
		if n := len(b.ranges); n > 0 {
			if last := &b.ranges[n-1]; last.file == f && last.end <= pos && pos-last.end <= loadBlockBytes {
				last.end = end
				continue
			}
		}
		b.ranges = append(b.ranges, fileRange{f, pos, end})
	}
}

// Cached asks the kernel whether b is in the page cache. If it cannot say, both results are false.
// Unless there has been a miss nearby, the first and the last part stand for all.
func (l *Loader) Cached(b *Batch) (cached, known bool) {
	if len(b.ranges) == 0 {
		return true, true
	}
	first, last := b.ranges[0].offset(), b.ranges[len(b.ranges)-1].offset()
	step := 1
	if !l.guesses.inDoubt(first) && !l.guesses.inDoubt(last) {
		step = max(len(b.ranges)-1, 1)
	}
	for i := 0; i < len(b.ranges); i += step {
		if cached, known = l.ask(b.ranges[i]); !cached {
			return false, known
		}
	}
	l.guesses.noteHit(first)
	return true, true
}

// RequestExactly starts to read the pages of b into the page cache, and no others.
func (b *Batch) RequestExactly() {
	for _, r := range b.ranges {
		r.file.Request(r.pos, r.end)
	}
}

// RequestBlocks starts to read the blocks that hold b into the page cache. It removes the parts from
// b that were there already, and returns the size of all its blocks.
func (l *Loader) RequestBlocks(b *Batch) (bytes int64) {
	missing := b.ranges[:0]
	for _, r := range b.ranges {
		pos := r.pos &^ (loadBlockBytes - 1)
		end := (r.end + loadBlockBytes - 1) &^ (loadBlockBytes - 1)
		bytes += end - pos
		if cached, _ := l.ask(r); !cached {
			if followsCached, _ := r.file.Resident(max(pos-1, 0), 1); followsCached {
				end = max(end, pos+scanBytes)
			}
			r.file.Request(pos, min(end, r.file.WritePosition()))
			missing = append(missing, r)
		}
	}
	clear(b.ranges[len(missing):])
	b.ranges = missing
	return bytes
}

// Await waits until the parts of b, which have been requested, are in the page cache.
func (l *Loader) Await(b *Batch) {
	for _, r := range b.ranges {
		l.await(r)
	}
}
