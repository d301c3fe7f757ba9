package dispatch

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// asideRetry is the time between two attempts to complete what was set aside.
const retryInterval = time.Second

// An aside is a queue, or the index, that could not take a record. The dispatcher goes on
// without it and completes it later, in passes for all that is set aside:
//
//	dispatch ─ error ─► set aside ─► pass: mend it, and give it the records of the log ─┬─► complete
//	                        ▲        from the first that it lacks up to the dispatcher  │
//	                        └─────────────── error: the next pass, a second later ──────┘
type member struct {
	missingFrom int64 // log offset of the first record that it may lack
	reason      error // why it was set aside, or failed in the last pass
	failing     bool  // it failed in this pass, which goes on without it

	holes []consumequeue.Hole // of its queue, when this pass began
}

// theIndex is the key of the index among the queues that are set aside.
var indexKey = commitlog.QueueKey{ID: -1}

// asides are all that was set aside.
type quarantine struct {
	logger *slog.Logger

	mu  sync.Mutex
	all map[commitlog.QueueKey]*member // changed under the dispatcher's mu and this one, read under either

	// Guarded by the dispatcher's mu.
	at     int64     // log offset that a pass has come to; -1 between passes
	passAt time.Time // when the next pass begins

	// missed counts the messages that queues did not get because they were set aside. It is
	// 0 again when all queues are complete.
	missed atomic.Int64

	// Set by change.
	count    atomic.Int64 // of queues and index in all
	complete atomic.Int64 // the lowest log offset that a queue may lack, MaxInt64 if there is none
}

func newQuarantine(logger *slog.Logger) *quarantine {
	qt := &quarantine{logger: logger, all: make(map[commitlog.QueueKey]*member), at: -1}
	qt.complete.Store(math.MaxInt64)
	return qt
}

// change runs f, which may change what mu guards, and sets count and complete accordingly.
func (qt *quarantine) change(f func()) {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	f()
	lowest := int64(math.MaxInt64)
	for key, s := range qt.all {
		if key != indexKey {
			lowest = min(lowest, s.missingFrom)
		}
	}
	if lowest == math.MaxInt64 {
		qt.missed.Store(0)
	}
	qt.count.Store(int64(len(qt.all)))
	qt.complete.Store(lowest)
}

// has reports whether a queue, or the index, is set aside.
func (qt *quarantine) has(topic []byte, id int32) bool {
	return qt.count.Load() > 0 && qt.all[commitlog.QueueKey{Topic: string(topic), ID: id}] != nil // as a literal the key costs no copy
}

// add sets a queue or the index aside, unless it is already. lacks is the log offset of the
// record that it could not take.
func (qt *quarantine) add(key commitlog.QueueKey, missingFrom int64, reason error) {
	if qt.all[key] != nil {
		return
	}
	what := "index"
	if key != indexKey {
		what = "consume queue"
	}
	if key == indexKey || qt.complete.Load() == math.MaxInt64 { // a full disk does it to thousands of queues
		qt.logger.Warn("the "+what+" cannot take a message and is set aside; all else goes on, and it is tried again every second",
			"topic", key.Topic, "queue", key.ID, "offset", missingFrom, "err", reason)
	}
	qt.change(func() { qt.all[key] = &member{missingFrom: missingFrom, reason: reason} })
}

// forget drops the queues of a topic that is deleted.
func (qt *quarantine) forget(topic string) {
	qt.change(func() {
		maps.DeleteFunc(qt.all, func(key commitlog.QueueKey, _ *member) bool { return key != indexKey && key.Topic == topic })
	})
}

// reason returns why a queue or the index is set aside, nil if it is not.
func (qt *quarantine) reason(key commitlog.QueueKey) error {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	if s := qt.all[key]; s != nil {
		return s.reason
	}
	return nil
}

// reasons returns why something is set aside, by name: "index", or topic/id. It returns
// at most limit of them.
func (qt *quarantine) reasons(limit int) map[string]string {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	var reasons map[string]string
	add := func(name string, s *member) {
		if reasons == nil {
			reasons = make(map[string]string)
		}
		if len(reasons) < limit {
			reasons[name] = s.reason.Error()
		}
	}
	if s := qt.all[indexKey]; s != nil {
		add("index", s)
	}
	for key, s := range qt.all {
		if key != indexKey {
			add(fmt.Sprintf("%s/%d", key.Topic, key.ID), s)
		}
	}
	return reasons
}

// suspect sets a queue aside in which a reader, or a sync, has found damage.
func (d *Dispatcher) QuarantineQueue(topic string, id int32, reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.add(commitlog.QueueKey{Topic: topic, ID: id}, d.at.Load(), reason)
}

// suspectCut has a queue mended if another process has cut the file of a unit that could not
// be read.
func (d *Dispatcher) QuarantineIfTruncated(q *consumequeue.Queue, topic string, id int32, offset int64) {
	if err := q.CheckLength(offset); errors.Is(err, segment.ErrCut) {
		d.QuarantineQueue(topic, id, err)
	}
}

// following reports whether the pass goes on: something has not failed in it.
func (qt *quarantine) anyActive() bool {
	for _, s := range qt.all {
		if !s.failing {
			return true
		}
	}
	return false
}

// endPass ends a pass. What did not fail in it is complete, and no longer set aside.
func (qt *quarantine) endPass(now time.Time) {
	qt.change(func() {
		qt.at, qt.passAt = -1, now.Add(retryInterval)
		maps.DeleteFunc(qt.all, func(_ commitlog.QueueKey, s *member) bool { return !s.failing })
		if len(qt.all) == 0 {
			qt.logger.Info("consume queues and index are complete again; nothing is set aside")
		}
	})
}

// QuarantineAfterSync is QuarantineQueue in the form of the callback that a sync of the queues
// calls for a truncated file.
func (d *Dispatcher) QuarantineAfterSync(q consumequeue.NamedQueue, reason error) {
	d.QuarantineQueue(q.Topic, q.ID, reason)
}

// QuarantineIndex quarantines the index, which may be missing keys from the given log offset on.
func (d *Dispatcher) QuarantineIndex(from int64, reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.add(indexKey, from, reason)
}

// IndexErr returns the reason why the index is quarantined, or nil if it is not.
func (d *Dispatcher) IndexErr() error { return d.quarantine.reason(indexKey) }

// Quarantined returns the reasons for up to limit quarantined queues, keyed by "topic/id". A
// quarantined index comes first, under the key "index".
func (d *Dispatcher) Quarantined(limit int) map[string]string { return d.quarantine.reasons(limit) }
