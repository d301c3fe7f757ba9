package engine

import (
	"errors"
	"fmt"
	"math/bits"
	"sync/atomic"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// Queue entries have no checksum, and a filter rejects a message by the tags code in its entry. A
// corrupt code would thus hide a message. Such a code is nearly always one that no other entry has,
// so Get compares each new code with its record before it lets a filter reject it.

const (
	knownCodeSlotBits = 14
	// maxCheckedCodes is the number of different codes above which tags count as unique. Checking
	// them all would then read every record, so only suspicious codes are checked.
	maxCheckedCodes = 1 << (knownCodeSlotBits - 2)
	// knownCodeMask keeps an empty slot from matching the code 0, which means "no tags".
	knownCodeMask = 0x5bd1e995_9e3779b9
)

// knownCodes is a cache of the tags codes that have matched a record. It is safe for concurrent use.
type knownCodes struct {
	count atomic.Int32 // of the slots in use
	slots [1 << knownCodeSlotBits]atomic.Int64
}

func (k *knownCodes) slot(code int64) *atomic.Int64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	return &k.slots[uint64(code)*goldenRatio>>(64-knownCodeSlotBits)]
}

func (k *knownCodes) has(code int64) bool { return k.slot(code).Load() == code^knownCodeMask }

func (k *knownCodes) add(code int64) {
	if k.slot(code).Swap(code^knownCodeMask) == 0 {
		k.count.Add(1)
	}
}

// checkRejectedCode returns a CorruptionError if code, for which the filter has rejected the entry at
// the batch's Next, is not the tags code of the entry's record.
func (c *cursor) checkRejectedCode(entry consumequeue.Entry, code int64) error {
	s, offset := c.store, c.batch.Next
	if s.knownCodes.count.Load() > maxCheckedCodes && !isSuspicious(code, c.filter) {
		return nil
	}
	var rec message.Record
	_, err := s.reader.ReadQueued(&rec, c.buffer(), c.queue, offset, entry)
	if errors.Is(err, ErrNotFound) { // the message is gone, so the code hides nothing
		return nil
	}
	if err != nil {
		return err
	}
	if !rec.IsTagsCode(code) {
		file, position := c.queue.FilePosition(offset)
		reason := fmt.Errorf("queue entry %d has the tags code %d, which does not match its record", offset, code)
		return commitlog.Corruption(file, position, reason)
	}
	s.knownCodes.add(code)
	return nil
}

// isSuspicious reports whether code is 0, is no 32-bit hash, or differs in only one byte from a
// code that filter is known to accept.
func isSuspicious(code int64, filter Filter) bool {
	if code == 0 || code != int64(int32(code)) {
		return true
	}
	tags, _ := filter.(TagFilter)
	for _, accepted := range tags.codes {
		difference := uint64(code ^ accepted)
		if difference>>(bits.TrailingZeros64(difference)&^7) <= 0xFF {
			return true
		}
	}
	return false
}
