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

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/service"
)

// LoadTable loads the queues in root/<topic>/<queue id>/ in parallel and finds the end of each. A
// missing root is an empty table. Other directory entries are ignored with a warning. If any queue
// cannot be loaded, LoadTable fails with an error that lists all such queues.
//
// LoadTable changes nothing on disk, and the queues are read-only until MakeWritable is called.
// Their files are opened and mapped on first use.
func LoadTable(root string, o Options) (*Table, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	o.Files.LazyOpen = true
	o.Files.EntryBytes = EntryBytes
	o.usage = new(usage)
	t := &Table{root: root, opt: &o, queues: make(map[string]map[int32]*Queue), removals: make(map[string]*removal)}
	queues, err := listQueues(root, o.Logger)
	if err != nil {
		return nil, fmt.Errorf("open consume queues: %w", err)
	}
	progress := service.Progress(o.Logger, "loading consume queues", int64(len(queues)))
	for i, q := range queues {
		queues[i].Queue = t.newQueue(q.Topic, q.ID)
	}
	err = eachWithWorkers(max(loadWorkers, parallelWorkers()), queues, func(q *NamedQueue) (err error) {
		if err = q.load(); err != nil {
			q.Queue = nil // load has already closed the queue
		}
		progress(1)
		return err
	})
	if err != nil {
		for _, q := range queues {
			if q.Queue != nil {
				q.Close()
			}
		}
		return nil, err
	}
	for _, q := range queues {
		t.insert(q)
	}
	t.sorted = queues
	t.unsorted = nil // insert has listed the queues as unsorted, but listQueues has sorted them
	return t, nil
}

// DiscardIncomplete finds the queues that have lost their oldest files, and reports whether there
// are any. It marks them so that [Table.MakeWritable] empties them for rebuilding. minPhysical is
// the log offset at which the commit log starts.
//
// A queue that begins at its resumeOffset is complete, because the earlier messages were deleted with
// their topic.
func (t *Table) DiscardIncomplete(minPhysical int64, resumeOffset func(topic string, id int32) int64) (lost bool) {
	for _, q := range t.All() {
		if !q.lostOldestFiles(minPhysical) || q.Min() == resumeOffset(q.Topic, q.ID) {
			continue
		}
		t.opt.Logger.Warn("the oldest files of a consume queue are missing; rebuilding the queue from the commit log",
			"queue", q.dir, "firstFile", q.files.Files()[0].Path())
		q.MarkForRebuild()
		lost = true
	}
	return lost
}

// lostOldestFiles reports whether something other than retention seems to have deleted the first
// files of a loaded queue. Retention always leaves an expired entry at the start of the queue: one
// that points below minPhysical, the start of the log. Files are therefore lost if the queue starts
// after offset 0 with an unexpired message.
func (q *Queue) lostOldestFiles(minPhysical int64) bool {
	files := q.files.Files()
	if len(files) == 0 || files[0].Base() == 0 {
		return false
	}
	first := q.buffer.first // cached when the queue was loaded
	startsWithMessage := first.isMessage() && first.offset*EntryBytes == files[0].Base()
	return startsWithMessage && first.entry.PhysicalOffset >= minPhysical
}

// MakeWritable makes the loaded queues writable by durably truncating each one at its end. It
// creates the root directory if it is missing. If queues may be buffered, it also opens that
// directory, for syncs of the whole file system.
func (t *Table) MakeWritable() error {
	err := fsutil.MkdirAll(t.root)
	if err != nil {
		return fmt.Errorf("open consume queues: %w", err)
	}
	queuesMayBeBuffered := t.opt.limitsMappings()
	if queuesMayBeBuffered && t.rootDir == nil {
		if t.rootDir, err = fsutil.Open(t.root); err != nil {
			return fmt.Errorf("open consume queues: %w", err)
		}
	}
	if !t.opt.CleanShutdown && queuesMayBeBuffered {
		// Before the crash, a buffered queue may have created a topic directory without a sync.
		t.opt.usage.rootUnsynced.Store(true)
	}
	return eachParallel(t.All(), func(q *NamedQueue) error { return q.makeWritable() })
}

// listQueues returns the names of the queues under root, sorted by topic and queue id, without
// loading them. A missing root has no queues. After an error, the list is incomplete.
func listQueues(root string, logger *slog.Logger) (queues []NamedQueue, err error) {
	topicDirs, err := ReadTopics(root)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var mu sync.Mutex
	err = eachParallel(topicDirs, func(topicDir *os.DirEntry) error {
		topicQueues, err := listTopic(root, *topicDir, logger)
		mu.Lock()
		defer mu.Unlock()
		queues = append(queues, topicQueues...)
		return err
	})
	slices.SortFunc(queues, byName)
	return queues, err
}

// ReadTopics is like fsutil.ReadDir for the directory that holds the topics. That may be a volume of
// its own, so it omits a lost+found that only root can read.
func ReadTopics(root string) ([]os.DirEntry, error) {
	entries, err := fsutil.ReadDir(root)
	return slices.DeleteFunc(entries, func(e os.DirEntry) bool {
		if e.Name() != "lost+found" {
			return false
		}
		_, err := fsutil.List(filepath.Join(root, e.Name()))
		return errors.Is(err, os.ErrPermission)
	}), err
}

// These name a queue that RocketMQ loads and this store ignores. A closed store may have it, to tell
// RocketMQ how much of the log is dispatched. A broker never deletes a topic with the prefix rmq_sys_.
const (
	DispatchedTopic   = "rmq_sys_commitlab"
	DispatchedDirName = "-1"
)

// listTopic returns the names of the queues in one topic directory, and warns about anything else
// that it finds. If reading the directory fails partway, it returns the names so far and the error.
func listTopic(root string, topic os.DirEntry, logger *slog.Logger) (queues []NamedQueue, err error) {
	dir := filepath.Join(root, topic.Name())
	if !topic.IsDir() {
		logger.Warn("ignoring a file in the consume queue directory that is not a topic directory", "path", dir)
		return nil, nil
	}
	entries, readErr := fsutil.ReadDir(dir)
	for _, e := range entries {
		if topic.Name() == DispatchedTopic && e.Name() == DispatchedDirName {
			continue
		}
		id, ok := ParseID(e.Name())
		if !ok || !e.IsDir() {
			logger.Warn("ignoring a file or directory whose name is not a consume queue id",
				"path", filepath.Join(dir, e.Name()))
			continue
		}
		queues = append(queues, NamedQueue{Topic: topic.Name(), ID: id})
	}
	return queues, readErr
}

// ParseID returns the queue id in the name of a queue's directory. ok is false unless the name is
// a decimal number without a sign or leading zeros, so that each queue has only one directory.
func ParseID(name string) (id int32, ok bool) {
	n, err := strconv.ParseInt(name, 10, 32)
	return int32(n), err == nil && n >= 0 && strconv.FormatInt(n, 10) == name
}

// minWorkers is the number of goroutines that eachParallel asks for on a small machine.
const minWorkers = 8

// loadWorkers is that number for loading, where a queue needs a dozen small reads, one after the other.
const loadWorkers = 32

// descriptorsPerWorker is the number of descriptors that the process must be allowed for each
// goroutine of eachWithWorkers. One may hold two, so together they take at most an eighth.
const descriptorsPerWorker = 16

// eachParallel calls f concurrently for all items and returns the joined errors.
func eachParallel[T any](items []T, f func(*T) error) error {
	return eachWithWorkers(parallelWorkers(), items, f)
}

// parallelWorkers is more than the number of CPUs, because the workers mostly wait for the disk.
func parallelWorkers() int { return max(minWorkers, 4*runtime.GOMAXPROCS(0)) }

// eachWithWorkers calls f for all items on at most the given number of goroutines, and returns the
// joined errors. Each call gets at least one worker. Workers may open files, so the process's file
// descriptor limit also caps the total number of extra workers in all concurrent calls.
func eachWithWorkers[T any](workers int, items []T, f func(*T) error) error {
	errs := make([]error, len(items))
	var nextItem atomic.Int64
	work := func() {
		for {
			i := int(nextItem.Add(1)) - 1
			if i >= len(items) {
				return
			}
			errs[i] = f(&items[i])
		}
	}
	var group sync.WaitGroup
	for n := range min(workers, len(items)) {
		if n > 0 { // the first worker is always allowed
			extraWorkersInProcess := process.workers.Add(1)
			defer process.workers.Add(-1) // on return, when all workers have finished
			limit := int64(fsutil.DescriptorLimit() / descriptorsPerWorker)
			if extraWorkersInProcess > limit {
				break
			}
		}
		group.Go(work)
	}
	group.Wait()
	return errors.Join(errs...)
}
