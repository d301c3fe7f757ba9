package consumequeue

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
)

// LoadTable loads all queues below root, <root>/<topic>/<queue id>/, several at a
// time, and finds their ends. A missing root has no queues. Entries that are no
// queues are left alone with one warning each. If a queue cannot be loaded none
// is, and the error names each. Nothing is changed; until Settle the queues may only
// be read.
//
// For each queue its directory is listed and the end of its last used file is read;
// files are opened and mapped when they are first used.
func LoadTable(root string, o Options) (*Table, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	o.Files.Late = true
	t := &Table{root: root, opt: &o, queues: make(map[string]map[int32]*Queue), failed: make(map[string]map[int32]*Queue)}
	found, err := list(root, o.Logger)
	if err != nil {
		return nil, fmt.Errorf("open consume queues: %w", err)
	}
	progress := progress{logger: o.Logger, total: len(found), last: time.Now()}
	err = eachParallel(found, func(e *NamedQueue) (err error) {
		e.Queue, err = load(t.dir(e.Topic, e.ID), t.opt)
		progress.done(time.Now())
		return err
	})
	for _, e := range found {
		switch {
		case e.Queue == nil:
		case err != nil:
			e.Close()
		default:
			t.insert(e)
		}
	}
	if err != nil {
		return nil, err
	}
	t.sorted = found
	return t, nil
}

// LostFirst reports whether a queue has lost its first files: the first that is left begins
// with a message that is still in the log, whose first record is at minPhysical. Settle
// empties such a queue, so that it is built anew.
//
// Note: DeleteBefore never leaves a queue like that, but one that was created with a message
// whose place is the first of a file, and not the queue's first, looks the same: one place
// in 300,000. Each start then reads the whole log and builds the same queue, until that
// message has left the log. Only the log could tell the two apart.
func (t *Table) LostFirst(minPhysical int64) (lost bool) {
	for _, e := range t.All() {
		files := e.files.Files()
		if len(files) == 0 || files[0].Base() == 0 || !e.first.ok() || e.first.offset*EntryBytes != files[0].Base() || e.first.unit.PhysicalOffset < minPhysical {
			continue
		}
		t.opt.Logger.Warn("consume queue has lost its first files; it is built again from the log", "queue", e.dir, "firstFile", files[0].Path())
		e.discard, lost = true, true
	}
	return lost
}

// Settle cuts off what lies behind the ends of the queues of LoadTable, durably. It creates
// the root if it is missing.
func (t *Table) Settle() error {
	if err := fsutil.MkdirAll(t.root); err != nil {
		return fmt.Errorf("open consume queues: %w", err)
	}
	return eachParallel(t.All(), func(e *NamedQueue) error { return e.settle() })
}

// list returns the queues below root, not yet loaded, by topic and queue id.
func list(root string, logger *slog.Logger) (found []NamedQueue, err error) {
	entries, err := fsutil.ReadDir(root)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var mu sync.Mutex
	err = eachParallel(entries, func(e *os.DirEntry) error {
		queues, err := listTopic(root, *e, logger)
		mu.Lock()
		defer mu.Unlock()
		found = append(found, queues...)
		return err
	})
	slices.SortFunc(found, byName)
	return found, err
}

// listTopic returns the queues of a topic.
func listTopic(root string, topic os.DirEntry, logger *slog.Logger) (found []NamedQueue, err error) {
	dir := filepath.Join(root, topic.Name())
	if !topic.IsDir() {
		logger.Warn("ignoring an entry that is not a topic of consume queues", "path", dir)
		return nil, nil
	}
	entries, err := fsutil.ReadDir(dir)
	for _, e := range entries {
		id, err := strconv.ParseInt(e.Name(), 10, 32)
		if err != nil || !e.IsDir() || id < 0 || strconv.FormatInt(id, 10) != e.Name() {
			logger.Warn("ignoring an entry that is not a consume queue", "path", filepath.Join(dir, e.Name()))
			continue
		}
		found = append(found, NamedQueue{Topic: topic.Name(), ID: int32(id)})
	}
	return found, err
}

// progressInterval is the time between two log lines of a long load.
const progressInterval = 5 * time.Second

// progress counts the queues that are loaded.
type progress struct {
	logger *slog.Logger
	total  int

	mu    sync.Mutex
	count int       // guarded by mu
	last  time.Time // guarded by mu; of the last line
}

func (p *progress) done(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.count++
	if now.Sub(p.last) >= progressInterval {
		p.last = now
		p.logger.Info("loading consume queues", "loaded", p.count, "of", p.total)
	}
}

// eachParallel calls f for all items, several at a time, and joins the errors.
func eachParallel[T any](items []T, f func(*T) error) error {
	// More than processors: on a cold start most of the time is waiting for pages.
	workers := min(max(8, 4*runtime.GOMAXPROCS(0)), len(items))
	errs := make([]error, len(items))
	var next atomic.Int64
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(items); i = int(next.Add(1)) - 1 {
				errs[i] = f(&items[i])
			}
		})
	}
	group.Wait()
	return errors.Join(errs...)
}
