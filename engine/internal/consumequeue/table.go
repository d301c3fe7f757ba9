package consumequeue

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
)

// A Table holds all queues of a store. It is safe for concurrent use.
type Table struct {
	root string   // immutable
	opt  *Options // immutable

	changeMu sync.Mutex // serializes the creation and deletion of queues
	closed   bool       // guarded by changeMu
	deleted  []*Queue   // deleted queues that readers still use; guarded by changeMu
	// removals holds the topics between Detach and Remove; guarded by changeMu.
	removals map[string]*removal

	mu       sync.RWMutex
	queues   map[string]map[int32]*Queue // by topic and queue id; written under changeMu and mu
	unsorted []NamedQueue                // queues that are not in sorted yet; guarded by mu

	sortMu sync.Mutex   // acquired before mu
	sorted []NamedQueue // last result of All; guarded by sortMu

	pacingEnabled atomic.Bool  // the store is in service; see eachPaced and syncPaced
	logEnd        func() int64 // see FlusherOptions.Appended; set before pacingEnabled

	syncMu sync.Mutex // serializes Sync and rebalanceMappings
	// rootDir is the descriptor for syncing the file system, if queues may be buffered.
	// MakeWritable opens it before any entry is written, so that it misses no write error.
	rootDir *os.File
}

// A NamedQueue is a queue together with its topic and queue id.
type NamedQueue struct {
	Topic string
	ID    int32
	*Queue
}

// CorrectMin calls [Queue.CorrectMin] on all queues.
func (t *Table) CorrectMin(minPhysical int64) error {
	return eachParallel(t.All(), func(q *NamedQueue) error {
		_, err := q.CorrectMin(minPhysical)
		return err
	})
}

func (t *Table) dir(topic string, id int32) string {
	return filepath.Join(t.root, topic, strconv.FormatInt(int64(id), 10))
}

func (t *Table) insert(q NamedQueue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.queues[q.Topic] == nil {
		t.queues[q.Topic] = make(map[int32]*Queue)
	}
	t.queues[q.Topic][q.ID] = q.Queue
	t.unsorted = append(t.unsorted, q)
}

// Get returns the queue for a topic and queue id, or nil if it does not exist.
func (t *Table) Get(topic string, id int32) *Queue {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.queues[topic][id]
}

// GetOrCreate returns a queue, creating it if it does not exist. A new buffered queue exists only
// in memory until its buffer is written. Only the dispatcher may call it. The topic must be a valid
// directory name. It returns ErrClosed if the table is closed or the removal of the topic has
// failed, and ErrDeleting while that removal is in progress.
func (t *Table) GetOrCreate(topic string, id int32) (*Queue, error) {
	if q := t.Get(topic, id); q != nil {
		return q, nil
	}
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	if q := t.Get(topic, id); q != nil { // created while this call waited for the lock
		return q, nil
	}
	if t.closed {
		return nil, ErrClosed
	}
	if r := t.removals[topic]; r != nil {
		return nil, r.rejection()
	}
	isDirName := filepath.IsLocal(topic) && filepath.Base(topic) == topic && topic != "." && !strings.Contains(topic, "\x00")
	if !isDirName || id < 0 {
		return nil, fmt.Errorf("%w: cannot create a queue for topic %q and queue id %d", ErrName, topic, id)
	}
	q := t.newQueue(topic, id)
	if !q.buffered.Load() {
		if err := t.createMapped(q); err != nil {
			return nil, err
		}
	}
	t.insert(NamedQueue{Topic: topic, ID: id, Queue: q})
	return q, nil
}

// createMapped creates the directories of a new mapped queue, loads it, and makes it writable.
// After an error, the queue is closed.
func (t *Table) createMapped(q *Queue) error {
	if err := t.createTopicDir(q); err != nil && !errors.Is(err, os.ErrExist) {
		q.markClosed()
		return fmt.Errorf("create consume queue: %w", err)
	}
	if err := q.load(); err != nil {
		return err // load has closed the queue
	}
	if err := q.makeWritable(); err != nil {
		q.Close()
		return err
	}
	return nil
}

// createTopicDir durably creates the directory of a queue's topic, or returns os.ErrExist.
func (t *Table) createTopicDir(q *Queue) error {
	if err := fsutil.Mkdir(filepath.Dir(q.dir)); err != nil {
		return err
	}
	return t.opt.Files.Disk.SyncDir(t.root) // load syncs the topic directory
}

// All returns the current queues, sorted by topic and queue id. The caller must not modify the
// slice.
func (t *Table) All() []NamedQueue {
	t.sortMu.Lock()
	defer t.sortMu.Unlock()
	t.mu.Lock()
	unsorted := t.unsorted
	t.unsorted = nil
	t.mu.Unlock()
	if len(unsorted) > 0 { // sort without t.mu, so that Get and GetOrCreate are not blocked
		all := slices.Concat(t.sorted, unsorted)
		slices.SortFunc(all, byName)
		t.sorted = all
	}
	return t.sorted
}

// byName orders queues by topic and queue id.
func byName(a, b NamedQueue) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
}

// Files returns the total of [Queue.Files] over the mapped queues, and the number of those queues.
func (t *Table) Files() (files, queues int) {
	for _, q := range t.All() {
		if !q.buffered.Load() {
			files += q.Files()
			queues++
		}
	}
	return files, queues
}

// MaxPhysical returns the largest [Queue.MaxPhysical] of all queues, or 0 if there are none.
func (t *Table) MaxPhysical() int64 {
	var largest int64
	for _, q := range t.All() {
		largest = max(largest, q.MaxPhysical())
	}
	return largest
}

// TruncateToLogEnd calls [Queue.TruncateToLogEnd] on all queues. It is for recovery only.
func (t *Table) TruncateToLogEnd(logEnd int64) error {
	return eachParallel(t.All(), func(q *NamedQueue) error { return q.TruncateToLogEnd(logEnd) })
}

// Reap calls [Queue.Reap] on all queues, including those of deleted topics.
// It returns the number of files that readers still hold, and forgets deleted queues without any.
func (t *Table) Reap() (held int, err error) {
	var errs []error
	for _, q := range t.All() {
		heldInQueue, err := q.Reap()
		held += heldInQueue
		if err != nil {
			errs = append(errs, err)
		}
	}
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	var stillInUse []*Queue
	for _, q := range t.deleted {
		heldInQueue, err := q.Reap()
		held += heldInQueue
		errs = append(errs, err)
		if heldInQueue > 0 {
			stillInUse = append(stillInUse, q)
		}
	}
	t.deleted = stillInUse
	return held, errors.Join(errs...)
}

// Close closes all queues without syncing them, including those that are detached.
func (t *Table) Close() {
	for _, r := range t.pendingRemovals() {
		r.close()
	}
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	t.closed = true
	if t.rootDir != nil {
		_ = t.rootDir.Close() // nothing is written through it
	}
	for _, q := range t.All() {
		q.Close()
	}
}
