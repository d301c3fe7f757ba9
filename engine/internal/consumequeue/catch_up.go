package consumequeue

import (
	"slices"
	"sync"
)

// maxCatchUps is the most consumers that a queue remembers. Random reads would leave any number.
const maxCatchUps = 64

// A CatchUp is the state of a consumer whose last read needed the disk. All fields are queue offsets.
// A Get has no identity, so the one that starts at Next is taken to be by the same consumer.
type CatchUp struct {
	Next        int64
	RequestedTo int64 // the records before it have been requested from the disk
	RefillAt    int64 // more are to be requested once the consumer is here
}

// catchUps holds the consumers of one queue that are catching up, least recently seen first.
type catchUps struct {
	mu   sync.Mutex
	list []CatchUp
}

// TakeCatchUp removes and returns the state of the consumer that continues at a queue offset.
func (q *Queue) TakeCatchUp(offset int64) (_ CatchUp, found bool) {
	c := q.catchUps.Load()
	if c == nil {
		return CatchUp{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, state := range c.list {
		if state.Next == offset {
			c.list = slices.Delete(c.list, i, i+1)
			return state, true
		}
	}
	return CatchUp{}, false
}

// PutCatchUp keeps the state of a consumer for its next read.
func (q *Queue) PutCatchUp(state CatchUp) {
	if q.catchUps.Load() == nil {
		q.catchUps.CompareAndSwap(nil, new(catchUps))
	}
	c := q.catchUps.Load()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.list) == maxCatchUps {
		c.list = slices.Delete(c.list, 0, 1)
	}
	c.list = append(c.list, state)
}
