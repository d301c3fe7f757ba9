package filestore

import (
	"errors"
	"fmt"
	"hash/maphash"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"sync"
	"time"

	"commitlab/bench/target"
)

// A record is a message's body, followed by this many zeros and by as many as its key and tag have
// bytes. It is then about as large as RocketMQ's, so that both logs hold equally many messages.
const paddingBytes = 110

func recordBytes(m target.Message) int { return len(m.Body) + len(m.Key) + len(m.Tag) + paddingBytes }

// A log is a sequence of files of equal size. It is safe for concurrent use.
type log struct {
	dir          string
	fileBytes    int64
	maxUnflushed int64 // in bytes; puts wait above it
	onDestroyed  func(position int64, work time.Duration)
	grown        chan struct{} // wakes flushLoop; closed to end it
	background   sync.WaitGroup

	appendMu sync.Mutex // held for a whole append
	records  []byte     // guarded by appendMu

	mu        sync.Mutex // guards the following fields; never held during a system call
	segments  []*segment // from old to new
	queues    []queue
	end       int64
	flushed   int64
	flushing  bool
	flushDone sync.Cond
	failure   error // of a flush or a deletion; fails all later puts
}

type segment struct {
	start int64
	file  *os.File
	keys  map[uint64]entry // by the key's hash
}

type queue struct {
	first   int64 // the offset of entries[0]
	entries []entry
}

// An entry locates the body of a message. It never changes.
type entry struct {
	offset   int64 // in the queue
	position int64 // in the log
	length   int
	tag      uint64 // a hash
}

var seed = maphash.MakeSeed()

func hash(b []byte) uint64 { return maphash.Bytes(seed, b) }

func newLog(setup target.Setup, onDestroyed func(int64, time.Duration)) *log {
	l := &log{
		dir:          setup.Dir,
		fileBytes:    setup.FileBytes,
		maxUnflushed: 256 << 20,
		onDestroyed:  onDestroyed,
		grown:        make(chan struct{}, 1),
		queues:       make([]queue, setup.Topics*setup.Queues),
	}
	if setup.MemoryBytes > 0 {
		l.maxUnflushed = min(l.maxUnflushed, setup.MemoryBytes/4)
	}
	l.flushDone.L = &l.mu
	l.background.Go(l.flushLoop)
	return l
}

// append writes a batch with one system call. It returns the entry of the first message, and the
// new end of the log.
func (l *log) append(queueID uint32, batch []target.Message) (first entry, end int64, err error) {
	l.appendMu.Lock()
	defer l.appendMu.Unlock()
	l.records = l.records[:0]
	for _, m := range batch {
		l.records = append(l.records, m.Body...)
		l.records = append(l.records, make([]byte, recordBytes(m)-len(m.Body))...)
	}
	s, position, err := l.makeRoom(int64(len(l.records)))
	if err != nil {
		return entry{}, 0, err
	}
	if _, err := s.file.WriteAt(l.records, position-s.start); err != nil {
		return entry{}, 0, err
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	q := &l.queues[queueID]
	for _, m := range batch {
		e := entry{offset: q.first + int64(len(q.entries)), position: position, length: len(m.Body), tag: hash(m.Tag)}
		q.entries = append(q.entries, e)
		s.keys[hash(m.Key)] = e
		position += int64(recordBytes(m))
	}
	if l.end == s.start || position/writeBackBytes > l.end/writeBackBytes {
		select {
		case l.grown <- struct{}{}:
		default:
		}
	}
	l.end = position
	return q.entries[len(q.entries)-len(batch)], l.end, nil
}

// makeRoom returns where to write n bytes: at the end of the log, or else in a new file. The caller
// holds l.appendMu.
func (l *log) makeRoom(n int64) (_ *segment, position int64, err error) {
	if n == 0 || n > l.fileBytes {
		return nil, 0, fmt.Errorf("the put does not fit in a file: got %d bytes, want 1 to %d", n, l.fileBytes)
	}
	segments, end := l.state()
	if len(segments) > 0 {
		last := segments[len(segments)-1]
		position = last.start + l.fileBytes
		if end+n <= position {
			return last, end, nil
		}
	}
	file, err := os.Create(filepath.Join(l.dir, fmt.Sprintf("%020d", position)))
	if err != nil {
		return nil, 0, err
	}
	prepare(file, l.fileBytes)
	s := &segment{start: position, file: file, keys: make(map[uint64]entry)}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = append(l.segments, s)
	l.end = position
	return s, position, nil
}

// state returns the current files and the end of the log.
func (l *log) state() (segments []*segment, end int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.segments, l.end
}

// entriesFrom returns a queue's entries from an offset on, and the offset of the first one. That is
// higher than the requested offset if messages were deleted.
func (l *log) entriesFrom(queueID uint32, offset int64) (entries []entry, first int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[queueID]
	skipped := min(max(offset-q.first, 0), int64(len(q.entries)))
	return q.entries[skipped:], q.first + skipped
}

// find returns the entry of the newest message with the given key.
func (l *log) find(key []byte) (entry, bool) {
	h := hash(key)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range slices.Backward(l.segments) {
		if e, ok := s.keys[h]; ok {
			return e, true
		}
	}
	return entry{}, false
}

// segmentAt returns the file of a position that has been written, or nil if it has been deleted.
func (l *log) segmentAt(position int64) *segment {
	segments, _ := l.state()
	if position < segments[0].start {
		return nil
	}
	return segments[(position-segments[0].start)/l.fileBytes]
}

// read fills b from a position of the log. It is no error if that position has been deleted.
func (l *log) read(b []byte, position int64) (found bool, err error) {
	s := l.segmentAt(position)
	if s == nil {
		return false, nil
	}
	_, err = s.file.ReadAt(b, position-s.start)
	if l.segmentAt(position) == nil { // deleted during the read
		return false, nil
	}
	return err == nil, err
}

// deleteOldest deletes the oldest file if it is flushed and ends at or before limit. It returns the
// start of the log.
func (l *log) deleteOldest(limit int64) (start int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.segments) == 0 {
		return 0
	}
	oldest := l.segments[0]
	start = oldest.start + l.fileBytes
	if len(l.segments) == 1 || start > min(limit, l.flushed) {
		return oldest.start
	}
	l.segments = slices.Clone(l.segments[1:]) // a copy, so that the deleted keys become garbage
	for i := range l.queues {
		q := &l.queues[i]
		deleted := sort.Search(len(q.entries), func(j int) bool { return q.entries[j].position >= start })
		q.entries = q.entries[deleted:]
		q.first += int64(deleted)
	}
	l.background.Go(func() {
		work, err := destroy(oldest.file, l.fileBytes)
		l.onDestroyed(oldest.start, work)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.failure = errors.Join(l.failure, err)
	})
	return start
}

// destroy deletes a file and frees its space in pieces, at the engine's slowest pace. The pauses
// leave the disk to reads, and do not count as work.
func destroy(file *os.File, size int64) (work time.Duration, err error) {
	const pieceBytes = 4 << 20
	start := time.Now()
	err = os.Remove(file.Name())
	for size -= pieceBytes; size > 0 && err == nil; size -= pieceBytes {
		err = file.Truncate(size)
		took := time.Since(start)
		work += took
		time.Sleep(2 * took)
		start = time.Now()
	}
	err = errors.Join(err, file.Close())
	return work + time.Since(start), err
}

// close waits for the background work and closes the files. No other call may be in progress.
func (l *log) close() error {
	close(l.grown)
	l.background.Wait()
	err := l.flush(l.end)
	for _, s := range l.segments {
		err = errors.Join(err, s.file.Close())
	}
	return err
}
