package offline

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/delayqueue"
	"commitlab/engine/internal/logio"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// ErrDelayLevels means that the delivery time of a delayed message is lost, and that no delay
// levels were given from which to compute it.
var ErrDelayLevels = errors.New("the store's delay levels must be specified")

// Delays is what is known about a store's delayed messages before an operation begins.
type Delays struct {
	FirstUndelivered storedir.DelayOffsets // the saved delivery progress
	DeliveryTimes    map[int64]int64       // read from the consume queues; keyed by log offset
	LevelsGiven      bool                  // the user has specified the delay levels
}

// An Inspection follows one recovery up to its first write, and predicts the state after it. Pass
// it the scanned records with Visit, and call Conclude before the other methods.
type Inspection struct {
	delays        Delays
	opener        *recovery.Opener       // set by Conclude
	deletedTopics storedir.DeletedTopics // set by Conclude

	mu          sync.Mutex
	undelivered []waitingRecord // guarded by mu while the log is scanned
}

// A waitingRecord is a delayed message that the saved delivery progress shows as undelivered.
type waitingRecord struct {
	logOffset       int64
	level           int
	hasDeliveryTime bool // a queue entry holds the delivery time
}

// NewInspection returns an Inspection that has seen no record yet.
func NewInspection(delays Delays) *Inspection { return &Inspection{delays: delays} }

// Visit remembers a scanned record if it is a delayed message that may be undelivered. It is safe
// for concurrent use.
func (in *Inspection) Visit(rec *message.Record) {
	isDelayed := string(rec.Topic) == message.ScheduleTopic && message.TransactionOf(rec.SysFlag).Queued()
	level := delayqueue.LevelOf(rec.QueueID)
	if !isDelayed || rec.QueueOffset < in.delays.FirstUndelivered[level] {
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	// A delayed message's delivery time is stored as the tags code of its queue entry. The entry
	// may hold a tag hash instead, so IsTagsCode checks that the value is a possible time.
	in.undelivered = append(in.undelivered, waitingRecord{
		logOffset:       rec.PhysicalOffset,
		level:           level,
		hasDeliveryTime: rec.IsTagsCode(in.delays.DeliveryTimes[rec.PhysicalOffset]),
	})
}

// Conclude completes the inspection with the results of opener.Inspect. Of the delayed messages
// that Visit collected, it keeps those that will still be waiting after recovery.
//
// It returns ErrDelayLevels if the delivery time of such a message is lost, and the user gave no
// delay levels from which to compute it.
func (in *Inspection) Conclude(opener *recovery.Opener) error {
	in.opener = opener
	in.deletedTopics = opener.DeletedTopics()
	delivered := opener.Delivered()
	stillWaiting := in.undelivered[:0] // filters in place, because the list can be long
	for _, w := range in.undelivered {
		_, isDelivered := slices.BinarySearch(delivered[w.level], w.logOffset)
		if !isDelivered && w.logOffset < opener.End.Offset {
			stillWaiting = append(stillWaiting, w)
		}
	}
	in.undelivered = stillWaiting
	for _, w := range in.undelivered {
		if !w.hasDeliveryTime && !in.delays.LevelsGiven {
			return fmt.Errorf("%w: the delivery time of the delayed message at log offset %d is unknown, because its queue entry is lost",
				ErrDelayLevels, w.logOffset)
		}
	}
	return nil
}

// RecordsScanned returns the number of records that were scanned.
func (in *Inspection) RecordsScanned() int64 { return in.opener.Report.RecordsScanned }

// CountQueues counts the queues of a topic, including those that recovery is going to rebuild.
func (in *Inspection) CountQueues(topic string) int {
	ids := make(map[int32]bool)
	for _, q := range in.opener.Queues.All() {
		if q.Topic == topic {
			ids[q.ID] = true
		}
	}
	for key, span := range in.opener.End.QueueSpans {
		hasLiveRecords := key.Topic == topic && span.To > in.deletedTopics[topic].BeforeIn(key.ID)
		if hasLiveRecords {
			ids[key.ID] = true
		}
	}
	return len(ids)
}

// AwaitsDelayed reports whether a delayed message has yet to be delivered to a topic.
// It checks the messages in the delay queues, and then the ones that the log scan found.
func (in *Inspection) AwaitsDelayed(topic string) bool {
	for logOffset := range in.delays.DeliveryTimes {
		if in.isPendingFor(topic, logOffset) {
			return true
		}
	}
	for _, w := range in.undelivered {
		if in.isPendingFor(topic, w.logOffset) {
			return true
		}
	}
	return false
}

// isPendingFor reports whether the delayed message at a log offset has yet to be delivered to
// topic.
func (in *Inspection) isPendingFor(topic string, logOffset int64) bool {
	var rec message.Record
	view, err := in.opener.Log.ReadRecord(&rec, logOffset, logio.UnknownSize)
	if err != nil { // a deleted or unreadable message has no known destination
		return false
	}
	defer view.Release()
	delivered := rec.QueueOffset < in.opener.DelayOffsets[delayqueue.LevelOf(rec.QueueID)]
	topicDeletedSince := logOffset < in.deletedTopics[topic].Before
	if delivered || topicDeletedSince {
		return false
	}
	m := rec.Message()
	destination, _ := m.Properties.Get(message.PropertyRealTopic)
	return string(destination) == topic
}

// CountExpired returns the number and total size of the log files that the policy would delete as
// expired after recovery.
func (in *Inspection) CountExpired(policy retention.Policy, delivery *schedule.Service) (files int, bytes int64) {
	log := in.opener.Log
	end := in.opener.End.Offset
	const allFiles = math.MaxInt
	isPastEnd := func(f commitlog.FileState) bool { return f.Base > end }
	state := retention.State{
		Now:                  time.Now(),
		Request:              retention.RequestExpired,
		DeletableBelow:       end,
		LogEnd:               end,
		Files:                slices.DeleteFunc(log.FileStates(allFiles), isPastEnd),
		OldestDelayedPlusOne: retention.OldestDelayedPlusOne(delivery, log.MinOffset()),
	}
	if in.opener.Replicated() { // unconfirmed records are kept
		state.DeletableBelow = min(end, in.opener.LoadedCheckpoint.ConfirmOffset)
	}
	// Include the scanned messages, which may not be in their queues yet.
	for _, w := range in.undelivered {
		if state.OldestDelayedPlusOne == 0 || w.logOffset < state.OldestDelayedPlusOne {
			state.OldestDelayedPlusOne = w.logOffset + 1
		}
	}

	policy.FilesPerPass = len(state.Files) // count all due files
	for _, f := range policy.DueFiles(state) {
		files++
		bytes += f.End - f.Base
	}
	return files, bytes
}
