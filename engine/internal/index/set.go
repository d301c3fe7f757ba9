package index

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// ErrUnavailable: no new file could be created, so keys cannot be added now. Reads
// go on.
var ErrUnavailable = errors.New("index: unavailable")

// ErrSize: a file is larger than its slots and items take, so it was created with others.
var ErrSize = errors.New("index: file of another size")

// After a failed creation the next try waits; each further failure doubles it.
const (
	retryMin = time.Second
	retryMax = time.Minute
)

// Options describe a Set. They are immutable after Open.
type Options struct {
	// Slots and Items give the layout of all files.
	Slots int
	Items int
	// Files describes how files are created, mapped and removed. FileBytes follows
	// from the layout. A file is used sparsely, so populating or locking it would cost
	// its full size in memory; Transient must be nil.
	Files segment.Options

	// Unclean: the last run did not close the set in order, so what is not known
	// to be durable is checked and repaired.
	Unclean bool
	// DurableMs is the index timestamp of the checkpoint: the end time of the
	// newest file that is durable, in epoch milliseconds.
	DurableMs int64
	// Keyed, if not nil, reports whether the log has keys behind those of the record at the
	// physical offset from, -1 for all, and in front of the one with the hash first of the
	// record at to: between two files there are none, unless a file is missing.
	Keyed func(from, to int64, first int32) bool

	// Now is the clock for names and retries; nil is time.Now.
	Now func() time.Time
	// Wake, if not nil, is called by the writer when there is work for Step.
	Wake   func()
	Logger *slog.Logger
}

// A Set is the rolling list of index files in one directory. See the package
// comment for which calls may run at the same time.
type Set struct {
	dir    string
	layout Layout
	opt    Options
	logger *slog.Logger

	files atomic.Pointer[[]*File] // oldest first; replaced as a whole under mu
	mu    sync.Mutex
	gone  []*File // guarded by mu; left the list, still held by cursors

	durableMs atomic.Int64
	rolls     atomic.Int64
	damages   atomic.Int64
	dropped   atomic.Int64 // items that recovery took out
	syncErr   atomic.Pointer[error]
	openErr   atomic.Pointer[error] // why no new file could be created, nil when well

	empties []string     // of Load for Recover: files to be removed, newest first
	kept    []soundItems // of SoundEnd for Recover; see sound

	// Of the writer.
	newest   string // greatest file name so far
	end      int64  // physical offset of the last item, -1 for none
	building bool   // new files get a bulk
	retryAt  time.Time
	retryIn  time.Duration
}

// Load opens the files of dir, which may be missing, and changes nothing: only
// SoundEnd may be called until Recover. Entries that are no index files are left alone
// with one warning each. A file that is larger than the layout's is ErrSize; from one that
// is shorter on, the files count as lost. What else cannot be read leaves the set empty,
// with a warning: see Unavailable.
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
		if errors.Is(err, ErrSize) {
			return nil, err
		}
		files, s.empties = nil, nil
		s.openErr.Store(&err)
	}
	s.setFiles(files)
	return s, nil
}

// Unavailable returns why no file could be read or created, nil when well.
func (s *Set) Unavailable() error {
	if err := s.openErr.Load(); err != nil {
		return *err
	}
	return nil
}

// tail returns the file that takes the next item, a new one if need be.
func (s *Set) tail() (*File, error) {
	if files := s.Files(); len(files) > 0 {
		if f := files[len(files)-1]; !f.full.Load() {
			return f, nil
		}
	}
	return s.roll()
}

// roll creates the next file. segment.Create leaves nothing behind when it fails,
// and until the retry time nothing is tried at all.
func (s *Set) roll() (*File, error) {
	now := s.opt.Now()
	if now.Before(s.retryAt) {
		return nil, fmt.Errorf("%w until %s: %w", ErrUnavailable, s.retryAt.Format(time.DateTime), *s.openErr.Load())
	}
	f, err := s.create(now)
	if err != nil {
		s.retryIn = min(max(2*s.retryIn, retryMin), retryMax)
		s.retryAt = now.Add(s.retryIn)
		s.openErr.Store(&err)
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	s.retryIn, s.retryAt = 0, time.Time{}
	s.openErr.Store(nil)
	s.rolls.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setFiles(append(slices.Clip(s.Files()), f))
	return f, nil
}

func (s *Set) create(now time.Time) (*File, error) {
	if files := s.Files(); len(files) > 0 {
		if err := files[len(files)-1].seg.SyncName(); err != nil {
			return nil, err
		}
	}
	if err := fsutil.MkdirAll(s.dir); err != nil {
		return nil, fmt.Errorf("index: create directory: %w", err)
	}
	name, err := nextName(s.newest, now)
	if err != nil {
		return nil, err
	}
	s.newest = name
	h := s.following()
	head := make([]byte, HeaderBytes)
	encodeHeader(head, h)
	var kept *bulk
	if s.building {
		if kept, err = newBulk(s.layout, head); err != nil {
			return nil, err
		}
	}
	seg, err := segment.CreateWith(filepath.Join(s.dir, name), 0, head, &s.opt.Files)
	var f *File
	if err == nil {
		seg.Seal() // all of it may be read
		f, err = newFile(s.layout, seg, h)
	}
	if err != nil {
		return nil, errors.Join(err, kept.release())
	}
	f.bulk = kept
	return f, nil
}

// following is the header of a new file: without items, but with the end of the
// newest file, as RocketMQ presets it. After a kill it goes on with whatever file is
// the last one, behind the end that the header names: from a header of zeros it
// would enter the whole log once more.
func (s *Set) following() Header {
	h := Header{Count: 1}
	if files := s.Files(); len(files) > 0 {
		end := files[len(files)-1].Header()
		h.BeginMs, h.EndMs = end.EndMs, end.EndMs
		h.BeginPhysical, h.EndPhysical = end.EndPhysical, end.EndPhysical
	}
	return h
}

// setFiles replaces the list, which must not change afterwards. The caller holds
// mu or is alone.
func (s *Set) setFiles(files []*File) { s.files.Store(&files) }

// Files is the current list, oldest first. It must not be changed.
func (s *Set) Files() []*File { return *s.files.Load() }

// EndPhysical is the physical offset of the record that was added last, -1 for
// an empty set. Records before it are in the index; after Open it is the one to
// begin with when records are added again.
func (s *Set) EndPhysical() int64 {
	if f := s.lastUsed(); f != nil {
		return f.endPhysical.Load()
	}
	return -1
}

// EndMs is the store time of the record that was added last, 0 for an empty set.
// After recovery took items out it is the latest that it can be.
func (s *Set) EndMs() int64 {
	if f := s.lastUsed(); f != nil {
		return f.endMs.Load()
	}
	return 0
}

// lastUsed returns the newest file with items, nil if there is none.
func (s *Set) lastUsed() *File {
	for _, f := range slices.Backward(s.Files()) {
		if f.Len() > 0 {
			return f
		}
	}
	return nil
}

// BeginPhysical is the physical offset of the first record in the index, -1 for
// an empty set.
func (s *Set) BeginPhysical() int64 {
	for _, f := range s.Files() {
		if f.Len() > 0 {
			return f.beginPhysical.Load()
		}
	}
	return -1
}

func (s *Set) warnDamage(f *File, what string, number, link int32) {
	s.damages.Add(1)
	s.logger.Warn("damaged link in an index file; older records of its chain are not found by key until the index is rebuilt",
		"file", f.Path(), "at", what, "number", number, "link", link)
}

// Close makes everything durable and closes the files. Cursors that are still
// held stay valid. The set must not be used afterwards. After an error the index
// may have lost items that were not yet on disk: the caller treats the next
// opening as unclean.
func (s *Set) Close() error {
	err := s.Sync()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.Files() {
		f.close()
	}
	for _, f := range s.gone { // whose names could not be removed
		f.seg.Shutdown()
	}
	s.setFiles(nil)
	return err
}
