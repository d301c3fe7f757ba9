package blockcache

import (
	"container/list"
	"slices"
	"time"
)

const (
	// A new stream announces firstWindowFactor times as much as it has read, so that a reader that
	// does not continue leaves little behind. The window doubles with each further read.
	firstWindowFactor = 4
	// For each frame of the memory, the streams together announce this much. A page is loaded only
	// a while after its announcement. The other two limits bound the bookkeeping.
	pagesPerFrame   = 3
	recordsPerFrame = 8
	blocksPerFrame  = 0.5
	// maxUsage is the multiple of those limits at which all announcements stop. It is needed
	// because the windows adapt to new streams with a delay.
	maxUsage = 1.5
	// maxStreamsPerReader is the most streams of one reader. Random reads would leave any number.
	maxStreamsPerReader = 8
	// A stream counts as abandoned once the others have been used maxMissedReads times each without
	// it, and either memory is short or idleTime has passed.
	maxMissedReads = 4
)

// A stream is one consumer's progress through one queue. A reader can be a whole queue, so
// a read belongs to that stream of its reader which has announced its first record.
type stream struct {
	reader             any
	upcoming           []announcement // announced and not yet read, in log order; never empty between calls
	upcomingBytes      int64          // their total size
	readAheadCount     int            // how many of the records have been read ahead
	nextQueueOffset    int64          // queue offset at which to continue announcing
	recordsUntilRefill int            // number of records to read before announcing again
	windowBytes        int64          // bytes to keep announced; 0 for a new stream

	lruElement     *list.Element // in streams.lru, while the stream is open
	readCountAtUse int64         // streams.readCount at the last use
	usedAt         time.Time
}

// An announcement is the extent of a record that a consumer will read. A large cache holds up to a
// million of them. They contain no pointer, because every garbage collection would have to scan
// them all, and would delay puts and lookups meanwhile.
type announcement struct {
	blockOffset      int64 // log offset of the block in which the record starts
	posInBlock, size int32
}

func (a announcement) offset() int64 { return a.blockOffset + int64(a.posInBlock) }

// extent returns the record's range in its file. The record must still be wanted in m, because only
// then is its block sure to exist.
func (a announcement) extent(m *memory) extent {
	b := m.blocks[a.blockOffset]
	return extent{file: b.file, pos: b.pos + int64(a.posInBlock), size: int64(a.size)}
}

// streams holds the open streams, whose records are wanted in memory.
type streams struct {
	memory        *memory
	byReader      map[any][]*stream
	lru           list.List // least recently used first
	upcomingCount int       // announced by all
	upcomingBytes int64     // their total size
	readCount     int64     // number of uses
}

// take finds the stream (the read-ahead state) of the consumer that is reading at a log
// offset. It removes the stream from the set until the caller returns it with put.
//
// It looks for a stream whose upcoming records span the offset. Of
// several, it picks the one that starts closest to the offset. If there is none, it returns a new
// stream.
func (set *streams) take(reader any, offset int64) *stream {
	var closest *stream
	for _, s := range set.byReader[reader] {
		firstOffset, lastOffset := s.upcoming[0].offset(), s.upcoming[len(s.upcoming)-1].offset()
		if offset < firstOffset || offset > lastOffset {
			continue
		}
		if closest == nil || firstOffset > closest.upcoming[0].offset() {
			closest = s
		}
	}
	if closest == nil {
		return &stream{reader: reader}
	}
	set.remove(closest)
	return closest
}

// remove takes an open stream out of the set, without releasing its records.
func (set *streams) remove(s *stream) {
	set.lru.Remove(s.lruElement)
	set.byReader[s.reader] = slices.DeleteFunc(set.byReader[s.reader], func(other *stream) bool { return other == s })
	if len(set.byReader[s.reader]) == 0 { // the key would keep a deleted queue in memory
		delete(set.byReader, s.reader)
	}
}

// put returns a stream to the set after take, as the most recently used one. A stream with no
// upcoming records to read ahead is dropped instead. put also closes abandoned streams, and the
// reader's oldest stream if it has too many.
func (set *streams) put(s *stream, now time.Time) {
	set.readCount++
	if len(s.upcoming) > 0 {
		if sameReader := set.byReader[s.reader]; len(sameReader) == maxStreamsPerReader {
			set.close(sameReader[0])
		}
		s.lruElement = set.lru.PushBack(s)
		s.readCountAtUse = set.readCount
		s.usedAt = now
		set.byReader[s.reader] = append(set.byReader[s.reader], s)
	}
	for set.lru.Len() > 0 && set.abandoned(set.leastRecentlyUsed(), now) {
		set.close(set.leastRecentlyUsed())
	}
}

// leastRecentlyUsed requires at least one open stream.
func (set *streams) leastRecentlyUsed() *stream { return set.lru.Front().Value.(*stream) }

// abandoned reports whether the consumer of s has probably stopped reading. Two conditions must
// hold:
//
//   - Other consumers have kept reading: since the last use of s, there have been more than
//     maxMissedReads reads per open stream.
//   - Memory is short, or s has been unused for idleTime.
func (set *streams) abandoned(s *stream, now time.Time) bool {
	readsSinceUse := set.readCount - s.readCountAtUse
	if readsSinceUse <= maxMissedReads*int64(set.lru.Len()) {
		return false
	}
	memoryShort := !set.memory.canReadAhead(blockPages)
	return memoryShort || now.Sub(s.usedAt) >= idleTime
}

// close removes an open stream and releases all its records.
func (set *streams) close(s *stream) {
	set.remove(s)
	lastRecord := s.upcoming[len(s.upcoming)-1]
	set.dropThrough(s, lastRecord.offset())
}

// dropThrough moves s past the record at a log offset. It removes the upcoming records up to and
// including that one, and releases their pages for eviction.
func (set *streams) dropThrough(s *stream, offset int64) {
	for len(s.upcoming) > 0 && s.upcoming[0].offset() <= offset {
		e := s.upcoming[0].extent(set.memory)
		set.memory.unmarkWanted(e)
		s.upcoming = s.upcoming[1:]
		s.upcomingBytes -= e.size
		// These two count from the front of s.upcoming, which has just moved.
		s.readAheadCount = max(s.readAheadCount-1, 0)
		s.recordsUntilRefill = max(s.recordsUntilRefill-1, 0)
		set.upcomingCount--
		set.upcomingBytes -= e.size
	}
}

// addUpcoming notes that the consumer of s will read the record e after those already in s. It does
// not load the record's pages, but protects them from eviction once they are loaded.
func (set *streams) addUpcoming(s *stream, e extent) {
	set.memory.markWanted(e)
	s.upcoming = append(s.upcoming, announcement{
		blockOffset: e.blockOffset(),
		posInBlock:  int32(e.pos - e.blockPos()),
		size:        int32(e.size),
	})
	s.upcomingBytes += e.size
	set.upcomingCount++
	set.upcomingBytes += e.size
}

// resizeWindow updates the window of s, which is how many bytes of upcoming records the cache
// tracks for that consumer. The window starts at a multiple of readBytes, the size of the current
// read. It doubles with each call, up to the stream's fair share of the cache.
//
// The result is how many more bytes of records to request from the consumer, or 0 for none yet.
func (set *streams) resizeWindow(s *stream, readBytes int64) int64 {
	memoryBytes := int64(set.memory.maxFrames) * pageBytes
	grownWindow := max(2*s.windowBytes, firstWindowFactor*readBytes)
	s.windowBytes = min(grownWindow, memoryBytes)
	usage := set.usage() // 1 means that the streams together are at the limit
	if set.upcomingBytes > 0 {
		s.windowBytes = min(s.windowBytes, set.fairShareBytes(usage))
	}
	missingBytes := s.windowBytes - s.upcomingBytes
	nearlyFull := missingBytes < s.windowBytes/4 // wait until a larger batch can be requested
	paused := s.recordsUntilRefill > 0           // the consumer recently had no more records
	if paused || usage > maxUsage || nearlyFull {
		return 0
	}
	return missingBytes
}

// fairShareBytes returns the largest window for the stream that is being read. For example, at a
// usage of 0.5 it may have twice the current average of all streams.
func (set *streams) fairShareBytes(usage float64) int64 {
	streamCount := set.lru.Len() + 1 // take has removed the stream that is being read
	averageBytes := float64(set.upcomingBytes) / float64(streamCount)
	return int64(averageBytes/usage) + 1 // a window of 0 would mark a new stream
}

// usage returns the amount of upcoming data that the streams track, as a fraction of the limit. It
// can exceed 1. Pages, records and blocks each have a limit, in proportion to the cache's capacity
// in frames (page-sized buffers). The result is the highest of the three fractions.
func (set *streams) usage() float64 {
	framesNeeded := max(
		float64(set.memory.wantedPages)/pagesPerFrame,
		float64(set.upcomingCount)/recordsPerFrame,
		float64(set.memory.wantedBlocks)/blocksPerFrame,
	)
	return framesNeeded / float64(set.memory.maxFrames)
}
