// Package consumer keeps the positions of named consumers, and saves them in the store's directory.
//
// A position is the queue offset of a consumer's next message. It moves in memory, and is saved in
// two steps:
//
//	sample: read the position, and then the end of the log
//	save:   write that position once the log is flushed up to that end
//
// A saved position therefore implies its work: the messages before it are on the disk, and so is
// everything that was put while they were handled. A background loop takes both steps, and waits for
// the log's own flushes. A caller that cannot wait flushes the log between the steps.
//
// Everything here is safe for concurrent use.
package consumer

import (
	"errors"
	"sync"

	"commitlab/engine/internal/storedir"
)

// A Key identifies a consumer.
type Key = storedir.ConsumerKey

// ErrRunning reports that a position is already in use.
var ErrRunning = errors.New("the consumer is already running; stop it first, or use another name")

// none is the position of a consumer that is new or forgotten.
const none = storedir.NoPosition

// Positions holds the positions of all consumers of a store. It implements service.Service.
type Positions struct {
	cfg Config

	mu      sync.Mutex                   // never held during I/O
	byTopic map[string]map[Key]*Position // guarded by mu
	unsaved []*Position                  // guarded by mu; those that the next save must examine

	file file
}

// add adds a position with the value that the file has. The caller holds mu.
func (t *Positions) add(saved storedir.ConsumerPosition) *Position {
	p := &Position{table: t, saved: saved, known: saved.Next != none}
	p.next.Store(saved.Next)
	p.topicDeletedAt = t.cfg.Deleted.Before(saved.Topic)
	if t.byTopic[saved.Topic] == nil {
		t.byTopic[saved.Topic] = make(map[Key]*Position)
	}
	t.byTopic[saved.Topic][saved.ConsumerKey] = p
	return p
}

// remove frees the memory of a position. The caller holds mu.
func (t *Positions) remove(key Key) {
	delete(t.byTopic[key.Topic], key)
	if len(t.byTopic[key.Topic]) == 0 {
		delete(t.byTopic, key.Topic)
	}
}

// Next returns the position of a consumer, or false if it has none.
func (t *Positions) Next(key Key) (next int64, known bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.byTopic[key.Topic][key]; p != nil && p.known {
		return p.next.Load(), true
	}
	return 0, false
}

// All returns the position of each consumer that has one.
func (t *Positions) All() map[Key]int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := make(map[Key]int64)
	for _, positions := range t.byTopic {
		for key, p := range positions {
			if p.known {
				all[key] = p.next.Load()
			}
		}
	}
	return all
}

// Acquire returns a consumer's position, which only the caller may move until it calls Release.
func (t *Positions) Acquire(key Key) (*Position, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.byTopic[key.Topic][key]
	if p == nil {
		p = t.add(storedir.ConsumerPosition{ConsumerKey: key, Next: none})
	}
	if p.acquired {
		return nil, ErrRunning
	}
	p.acquired = true
	return p, nil
}

// DeleteTopic removes the positions in a topic that has just been deleted, and saves that. A running
// consumer learns of it from [Position.Advance].
func (t *Positions) DeleteTopic(topic string) {
	t.mu.Lock()
	found := len(t.byTopic[topic]) > 0
	for key, p := range t.byTopic[topic] {
		p.topicDeletedAt = t.cfg.Deleted.Before(topic)
		p.noted.Store(false) // before next is read, or a concurrent Advance could go unnoticed
		// A position past the deleted messages belongs to messages that were put since.
		if end := t.cfg.Deleted.NextOffset(topic, key.QueueID); p.current() <= end {
			p.known, p.workFrom, p.samples = false, end, nil
			p.list()
		}
	}
	t.mu.Unlock()
	if !found {
		return
	}
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	_ = t.flushAndSave(0) // the loop retries, and Resume completes the removal after a crash
}
