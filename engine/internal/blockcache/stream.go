package blockcache

import (
	"container/list"
	"slices"
	"time"
)

const (
	// A new stream announces firstWindow times as much as it has read, so that a reader that does
	// not continue leaves little behind. The window doubles with each further read.
	firstWindow = 4
	// For each frame of the memory, the streams together announce this much. A page is loaded only
	// a while after its announcement. The other two limits bound the bookkeeping.
	pagesPerFrame   = 3
	recordsPerFrame = 8
	blocksPerFrame  = 0.5
	// mostUsage is the multiple of those limits at which all announcements stop. It is needed
	// because the windows adapt to new streams with a delay.
	mostUsage = 1.5
	// queueStreams is the most streams of one queue. Random reads would leave any number.
	queueStreams = 8
	// A stream counts as abandoned once the others have been used idleTurns times each without it,
	// and either memory is short or idleTime has passed.
	idleTurns = 4
)

// A stream is one consumer's progress through one queue. Consumers have no identity, so a read
// belongs to the stream that has announced its first record.
type stream struct {
	queue   any
	records []extent // announced and not yet read, in log order; never empty between calls
	bytes   int64    // their total size
	ahead   int      // how many of them have been read ahead
	next    int64    // queue offset at which to continue announcing
	pause   int      // number of records to read before announcing again
	window  int64    // bytes to keep announced; 0 for a new stream

	place  *list.Element // in streams.byUse, while the stream is open
	turn   int64         // streams.turn at the last use
	usedAt time.Time
}

// streams holds the open streams, whose records are wanted in memory.
type streams struct {
	memory  *memory
	byQueue map[any][]*stream
	byUse   list.List // least recently used first
	records int       // announced by all
	bytes   int64     // their total size
	turn    int64     // number of uses
}

// take removes and returns the stream of a queue that has announced the record at a log offset. It
// prefers one whose next record that is. If there is none, it returns a new stream.
func (all *streams) take(queue any, offset int64) *stream {
	var found *stream
	for _, s := range all.byQueue[queue] {
		first, last := s.records[0].offset(), s.records[len(s.records)-1].offset()
		if offset < first || offset > last {
			continue
		}
		if found == nil || first > found.records[0].offset() {
			found = s
		}
	}
	if found == nil {
		return &stream{queue: queue}
	}
	all.remove(found)
	return found
}

func (all *streams) remove(s *stream) {
	all.byUse.Remove(s.place)
	all.byQueue[s.queue] = slices.DeleteFunc(all.byQueue[s.queue], func(other *stream) bool { return other == s })
	if len(all.byQueue[s.queue]) == 0 { // the key would keep a deleted queue in memory
		delete(all.byQueue, s.queue)
	}
}

// put opens a stream that take has returned, unless it has no records, and closes abandoned ones.
func (all *streams) put(s *stream, now time.Time) {
	all.turn++
	if len(s.records) > 0 {
		if others := all.byQueue[s.queue]; len(others) == queueStreams {
			all.close(others[0])
		}
		s.place = all.byUse.PushBack(s)
		s.turn = all.turn
		s.usedAt = now
		all.byQueue[s.queue] = append(all.byQueue[s.queue], s)
	}
	for all.byUse.Len() > 0 && all.abandoned(all.oldest(), now) {
		all.close(all.oldest())
	}
}

// oldest and newest return the least and the most recently used stream. There must be one.
func (all *streams) oldest() *stream { return all.byUse.Front().Value.(*stream) }
func (all *streams) newest() *stream { return all.byUse.Back().Value.(*stream) }

// abandoned reports whether the consumer of s has probably stopped reading; see idleTurns.
func (all *streams) abandoned(s *stream, now time.Time) bool {
	missedTurns := all.turn - s.turn
	if missedTurns <= idleTurns*int64(all.byUse.Len()) {
		return false
	}
	return !all.memory.ample(blockPages) || now.Sub(s.usedAt) >= idleTime
}

// closeIfIdle closes all streams if none has been used for idleTime. They would otherwise keep
// their pages from the reads that are not announced, because only put closes abandoned streams.
func (all *streams) closeIfIdle(now time.Time) {
	for all.byUse.Len() > 0 && now.Sub(all.newest().usedAt) >= idleTime {
		all.close(all.oldest())
	}
}

// close removes an open stream and releases all its records.
func (all *streams) close(s *stream) {
	all.remove(s)
	all.advance(s, s.records[len(s.records)-1].offset())
}

// advance removes the records of s up to and including the one at a log offset.
func (all *streams) advance(s *stream, offset int64) {
	for len(s.records) > 0 && s.records[0].offset() <= offset {
		e := s.records[0]
		all.memory.release(e)
		s.records = s.records[1:]
		s.bytes -= e.size
		s.ahead = max(s.ahead-1, 0)
		s.pause = max(s.pause-1, 0)
		all.records--
		all.bytes -= e.size
	}
}

// announce adds a record to the end of s, and marks its pages as wanted.
func (all *streams) announce(s *stream, e extent) {
	all.memory.want(e)
	s.records = append(s.records, e)
	s.bytes += e.size
	all.records++
	all.bytes += e.size
}

// widen adjusts the window of a stream that is reading the given number of bytes, and returns the
// number that it should announce now. No window exceeds an equal share of what the limits allow. To
// announce in batches, widen returns 0 while less than a quarter of the window is missing.
func (all *streams) widen(s *stream, reading int64) int64 {
	memoryBytes := int64(all.memory.capacity) * pageBytes
	s.window = min(max(2*s.window, firstWindow*reading), memoryBytes)
	usage := all.usage()
	if all.bytes > 0 {
		bytesPerStream := float64(all.bytes) / float64(all.byUse.Len()+1)
		share := int64(bytesPerStream/usage) + 1
		s.window = min(s.window, share)
	}
	missing := s.window - s.bytes
	if s.pause > 0 || missing < s.window/4 || usage > mostUsage {
		return 0
	}
	return missing
}

// usage returns how much the streams have announced, as a fraction of the tightest limit.
func (all *streams) usage() float64 {
	frames := max(
		float64(all.memory.wanted)/pagesPerFrame,
		float64(all.records)/recordsPerFrame,
		float64(all.memory.wantedBlocks)/blocksPerFrame,
	)
	return frames / float64(all.memory.capacity)
}
