package index

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// errUnavailable means that keys cannot be added because a new index file could not be created.
// Searches still work.
var errUnavailable = errors.New("index: cannot create a new index file")

// errSize means that an index file is larger than the configured layout allows, so it was created
// with a different layout.
var errSize = errors.New("index: wrong file size")

// Options configures a Set.
type Options struct {
	// Slots and Items are the layout of every index file.
	Slots int
	Items int
	// Files configures how files are created, mapped and deleted. Load sets FileBytes from the
	// layout.
	Files segment.Options
	// WatchPageCache makes Step write new items back, and notice which parts the kernel has evicted.
	WatchPageCache bool

	// Unclean reports that the store was not shut down cleanly, so Recover must check and repair
	// all files that are not known to be durable.
	Unclean bool
	// DurableMs is the checkpoint's index timestamp, which is the end time of the newest durable
	// file in Unix milliseconds.
	DurableMs int64
	// HasKeysBetween reports whether any commit log record between the offsets "from" and "to" has
	// a key. Recovery calls it for a part of the log that no index file covers: a key there means
	// that an index file is missing. If HasKeysBetween is nil, recovery skips this check.
	//
	// "from" is the offset of the last indexed record before the gap, or -1 if there is none. "to"
	// is the offset of the first record in the next index file, and "first" is the hash of that
	// file's first key.
	HasKeysBetween func(from, to int64, first int32) bool

	// Now returns the time for file names. If it is nil, time.Now is used.
	Now func() time.Time
	// Wake, if not nil, is called when Step has a full file to sync.
	Wake   func()
	Logger *slog.Logger
}

// A Set is the sequence of index files in one directory. See the package comment for its
// concurrency rules.
type Set struct {
	dir    string
	layout Layout
	opt    Options
	logger *slog.Logger

	files   atomic.Pointer[[]*File] // oldest first; replaced as a whole under mu
	mu      sync.Mutex
	deleted []*File // deleted files that cursors still hold; guarded by mu

	syncMu sync.Mutex // held during a sync, so that no other misses its error; taken before mu

	durableMs    atomic.Int64
	rolls        atomic.Int64
	corruptFiles atomic.Int64
	syncErr      atomic.Pointer[error]

	nextWatched int // used by Step; see watchPageCache

	lostPaths     []string       // files that Recover will delete, newest first
	recoveryPlans []recoveryPlan // cached result of planRecovery

	// Only the writer uses the following fields.
	lastName          string    // greatest file name so far
	lastIndexedOffset int64     // log offset in the last item; -1 if there is none
	newItems          []newItem // reused by Add
}

// Load opens the index files in dir without changing them. The directory need not exist. The caller
// must call Recover before any other method except FilesSum, RecoverableEnd and KeepsAllKeys.
//
// Load fails with errSize if a file is larger than the configured size. A file that is too short is
// treated as lost, along with all later files. Other directory entries are ignored with a warning.
func Load(dir string, o Options) (*Set, error) {
	layout := Layout{Slots: o.Slots, Items: o.Items}
	if err := layout.Check(); err != nil {
		return nil, err
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Files.FileBytes = layout.FileBytes()
	s := &Set{dir: dir, layout: layout, opt: o, logger: o.Logger}
	files, err := s.load()
	if err != nil {
		for _, f := range files {
			f.close()
		}
		return nil, err
	}
	s.setFiles(files)
	return s, nil
}

// fileForAppend returns the file for the next item, creating one if the last file is full.
func (s *Set) fileForAppend() (*File, error) {
	if files := s.Files(); len(files) > 0 {
		if f := files[len(files)-1]; !f.full.Load() {
			return f, nil
		}
	}
	return s.roll()
}

// roll creates the next index file. A failure leaves no file behind.
func (s *Set) roll() (*File, error) {
	f, err := s.create(s.opt.Now())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnavailable, err)
	}
	s.rolls.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setFiles(append(s.Files(), f)) // searches in the old slice do not look past its length
	return f, nil
}

// create creates an empty index file, after it has made the name of the previous one durable.
func (s *Set) create(now time.Time) (*File, error) {
	if files := s.Files(); len(files) > 0 {
		if err := files[len(files)-1].seg.SyncMetadata(); err != nil {
			return nil, err
		}
	}
	if err := fsutil.MkdirAll(s.dir); err != nil {
		return nil, fmt.Errorf("index: create directory: %w", err)
	}
	name, err := nextName(s.lastName, now)
	if err != nil {
		return nil, err
	}
	s.lastName = name
	h := s.nextHeader()
	head := make([]byte, HeaderBytes)
	encodeHeader(head, h)
	seg, err := segment.CreateWith(filepath.Join(s.dir, name), noBase, head, &s.opt.Files)
	if err != nil {
		return nil, err
	}
	seg.Seal() // make the whole file readable
	return s.newFile(seg, h)
}

// nextHeader returns the header for a new, empty file. As in RocketMQ, its times and offsets are
// preset to the end of the previous file. After a crash, RocketMQ resumes indexing from the end
// offset in the last file's header, so a zero header would make it index the whole log again.
func (s *Set) nextHeader() Header {
	h := Header{Count: emptyCount}
	if files := s.Files(); len(files) > 0 {
		previous := files[len(files)-1].Header()
		h.BeginMs, h.EndMs = previous.EndMs, previous.EndMs
		h.BeginPhysical, h.EndPhysical = previous.EndPhysical, previous.EndPhysical
	}
	return h
}

// setFiles publishes a new list of files, which must not be modified afterward. The caller must
// hold mu or have exclusive access.
func (s *Set) setFiles(files []*File) { s.files.Store(&files) }

// Files returns the current index files, oldest first. The caller must not modify the slice.
func (s *Set) Files() []*File { return *s.files.Load() }

// FullFileBytes returns the size of all index files but the last.
func (s *Set) FullFileBytes() int64 { return int64(max(len(s.Files())-1, 0)) * s.layout.FileBytes() }

// EndPhysical returns the log offset of the last indexed record, or -1 if the index is empty. All
// earlier records have been indexed. After Recover, the caller resumes indexing at the returned
// offset.
func (s *Set) EndPhysical() int64 {
	if f := s.lastNonEmptyFile(); f != nil {
		return f.endPhysical.Load()
	}
	return -1
}

// EndMs returns the store time of the last indexed record, or 0 if the index is empty. If recovery
// removed items, the result is an upper bound.
func (s *Set) EndMs() int64 {
	if f := s.lastNonEmptyFile(); f != nil {
		return f.endMs.Load()
	}
	return 0
}

// lastNonEmptyFile returns the newest file that has items, or nil if there is none.
func (s *Set) lastNonEmptyFile() *File {
	for _, f := range slices.Backward(s.Files()) {
		if f.Len() > 0 {
			return f
		}
	}
	return nil
}

// BeginPhysical returns the log offset of the first indexed record, or -1 if the index is empty.
func (s *Set) BeginPhysical() int64 {
	for _, f := range s.Files() {
		if f.Len() > 0 {
			return f.beginPhysical.Load()
		}
	}
	return -1
}

// FilesSum returns a digest of the list of files whose first record is below the given log offset.
// It changes if such a file is lost, but not if later records are indexed. It is never 0.
func (s *Set) FilesSum(below int64) uint32 {
	var offsets []byte
	for _, f := range s.Files() {
		if f.Len() > 0 && f.beginPhysical.Load() < below {
			offsets = binary.BigEndian.AppendUint64(offsets, uint64(f.beginPhysical.Load()))
		}
	}
	return max(crc32.ChecksumIEEE(offsets), 1)
}

func (s *Set) warnCorrupt(f *File, position int, reason error) {
	s.corruptFiles.Add(1)
	s.logger.Warn("an index file is corrupt; lookups by key may fail until Repair or loadgen store repair rebuilds the index",
		"file", f.Path(), "position", position, "reason", reason)
}

// Close syncs and closes all files. The set must not be used afterward, but open cursors stay
// valid. If Close fails, unsynced items may be lost, and the caller must treat the shutdown as
// unclean.
func (s *Set) Close() error {
	syncErr := s.Sync() // the files are closed even if it fails
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.Files() {
		f.close()
	}
	for _, f := range s.deleted {
		f.seg.Shutdown()
	}
	s.setFiles(nil)
	return syncErr
}
