package mmaptest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"commitlab/engine/mmap"
)

// Disk is the set of file and directory operations that the store uses alongside mappings. It
// mirrors segment.Disk, which this package cannot import.
type Disk interface {
	Fallocate(f *os.File, size int64) error
	SyncFile(f *os.File) error
	SyncDir(dir string) error
	SyncFileSystem(dir *os.File) error
	WriteAt(f *os.File, p []byte, off int64) error
	PunchHole(f *os.File, off, n int64) error
	NextData(f *os.File, off, size int64) (int64, error)
	NextHole(f *os.File, off, size int64) (int64, error)
	Remove(path string) error
}

// A Rule decides the outcome of each traced call before the call is made. It returns nil to allow
// the call, [ErrSkip] to skip it, or another error to make it fail. It may also block. path is the
// same as Event.Path. A Rule must be safe for concurrent use.
type Rule func(op Op, path string) error

// ErrSkip, when returned by a Rule, makes the call report success without doing anything, like a
// disk that ignores sync requests. Map cannot be skipped.
var ErrSkip = errors.New("skipped")

// Faults wraps a Disk and a mmap.Mapper to trace calls and inject failures. Each call is recorded,
// submitted to the current Rule and then forwarded. Faults is safe for concurrent use if the
// wrapped values are.
type Faults struct {
	Disk
	mapper mmap.Mapper
	rule   atomic.Pointer[Rule]
	mu     sync.Mutex
	trace  []Event // guarded by mu
}

// NewFaults wraps d and m. All calls are allowed until a Rule is set.
func NewFaults(d Disk, m mmap.Mapper) *Faults { return &Faults{Disk: d, mapper: m} }

// SetRule replaces the current Rule; nil allows all calls. Calls in progress keep the old Rule.
func (f *Faults) SetRule(r Rule) { f.rule.Store(&r) }

// Fail makes the next calls of the given operations return err without taking effect. After the
// given number of failures in total, calls succeed again. It replaces the current Rule.
func (f *Faults) Fail(err error, times int64, ops ...Op) {
	var calls atomic.Int64
	f.SetRule(func(op Op, _ string) error {
		if !slices.Contains(ops, op) {
			return nil
		}
		if calls.Add(1) <= times {
			return err
		}
		return nil
	})
}

// intercept adds the event e to the trace and performs the operation if the current fault injection
// rule allows it. Errors are prefixed with a description of the event.
func (f *Faults) intercept(e Event, do func() error) error {
	f.Record(e)
	err := f.doIfAllowed(e, do)
	skipped := err == ErrSkip && e.Op != OpMap // a skipped Map would have no Region to return
	if err == nil || skipped {
		return nil
	}
	return fmt.Errorf("mmaptest: %s: %w", e, err)
}

// doIfAllowed calls do, unless the current Rule returns an error for the event e.
func (f *Faults) doIfAllowed(e Event, do func() error) error {
	if rule := f.rule.Load(); rule != nil && *rule != nil { // SetRule may store a nil Rule
		if err := (*rule)(e.Op, e.Path); err != nil {
			return err
		}
	}
	return do()
}

// Map implements mmap.Mapper.
func (f *Faults) Map(file *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	var r mmap.Region
	err := f.intercept(Event{Op: OpMap, Path: file.Name(), N: length}, func() (err error) {
		r, err = f.mapper.Map(file, length, p)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &faultyRegion{Region: r, faults: f, path: file.Name()}, nil
}

// Fallocate implements Disk.
func (f *Faults) Fallocate(file *os.File, size int64) error {
	e := Event{Op: OpAllocate, Path: file.Name(), N: size}
	return f.intercept(e, func() error { return f.Disk.Fallocate(file, size) })
}

// SyncFile implements Disk.
func (f *Faults) SyncFile(file *os.File) error {
	return f.intercept(Event{Op: OpSyncFile, Path: file.Name()}, func() error { return f.Disk.SyncFile(file) })
}

// SyncDir implements Disk.
func (f *Faults) SyncDir(dir string) error {
	return f.intercept(Event{Op: OpSyncDir, Path: dir}, func() error { return f.Disk.SyncDir(dir) })
}

// SyncFileSystem implements Disk.
func (f *Faults) SyncFileSystem(dir *os.File) error {
	return f.intercept(Event{Op: OpSyncFS, Path: dir.Name()}, func() error { return f.Disk.SyncFileSystem(dir) })
}

// WriteAt implements Disk.
func (f *Faults) WriteAt(file *os.File, p []byte, off int64) error {
	e := Event{Op: OpWrite, Path: file.Name(), Off: off, N: int64(len(p))}
	return f.intercept(e, func() error { return f.Disk.WriteAt(file, p, off) })
}

// PunchHole implements Disk.
func (f *Faults) PunchHole(file *os.File, off, n int64) error {
	e := Event{Op: OpPunchHole, Path: file.Name(), Off: off, N: n}
	return f.intercept(e, func() error { return f.Disk.PunchHole(file, off, n) })
}

// Remove implements Disk.
func (f *Faults) Remove(path string) error {
	return f.intercept(Event{Op: OpRemove, Path: path}, func() error { return f.Disk.Remove(path) })
}

// faultyRegion is a Region whose calls pass through Faults.
type faultyRegion struct {
	mmap.Region
	faults *Faults
	path   string
}

// intercept traces the operation op on a range of the region, and runs do if the current Rule
// allows it.
func (r *faultyRegion) intercept(op Op, off, n int64, do func(off, n int64) error) error {
	return r.faults.intercept(Event{op, r.path, off, n}, func() error { return do(off, n) })
}

func (r *faultyRegion) Sync(off, n int64) error { return r.intercept(OpSync, off, n, r.Region.Sync) }
func (r *faultyRegion) SyncData(off, n int64) error {
	return r.intercept(OpSyncData, off, n, r.Region.SyncData)
}
func (r *faultyRegion) Unlock(off, n int64) error {
	return r.intercept(OpUnlock, off, n, r.Region.Unlock)
}

func (r *faultyRegion) WriteAt(p []byte, off int64) (written int, err error) {
	err = r.intercept(OpWrite, off, int64(len(p)), func(off, _ int64) (err error) {
		written, err = r.Region.WriteAt(p, off)
		return err
	})
	return written, err
}

func (r *faultyRegion) Advise(off, n int64, a mmap.Advice) error {
	return r.intercept(OpAdvise, off, n, func(off, n int64) error { return r.Region.Advise(off, n, a) })
}

func (r *faultyRegion) Populate(off, n int64, m mmap.PopulateMode) error {
	return r.intercept(OpPopulate, off, n, func(off, n int64) error { return r.Region.Populate(off, n, m) })
}

func (r *faultyRegion) Lock(off, n int64) error {
	return r.intercept(OpLock, off, n, r.Region.Lock)
}

func (r *faultyRegion) Unmap() error {
	return r.intercept(OpUnmap, 0, int64(len(r.Bytes())), func(int64, int64) error { return r.Region.Unmap() })
}
