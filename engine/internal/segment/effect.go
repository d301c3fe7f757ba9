package segment

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// These are the techniques whose effect is checked, because a system call can succeed without one.
const (
	MemoryLock     = "mlock"
	HugePages      = "huge pages"
	Prefaulting    = "prefaulting"
	ReservedBlocks = "reserved blocks"
	DirectIO       = "direct I/O"
)

// ErrNoEffect means that the system calls of a technique succeeded, but changed nothing.
var ErrNoEffect = errors.New("the call had no effect")

// An Effect counts the checks of a technique by their result.
type Effect struct {
	Worked, Failed int64
	Err            error // of the first that failed
}

// observe records one check of a technique, and returns err.
func (o *OptionalCalls) observe(technique string, err error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.effects == nil {
		o.effects = make(map[string]Effect)
	}
	e := o.effects[technique]
	if e.Err = cmp.Or(e.Err, err); err == nil {
		e.Worked++
	} else {
		e.Failed++
	}
	o.effects[technique] = e
	return err
}

// Effects returns the checks of each technique that has been used.
func (o *OptionalCalls) Effects() map[string]Effect {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.effects)
}

func errUnless(worked bool) error {
	if worked {
		return nil
	}
	return ErrNoEffect
}

// checkHugePages calls touch, which faults in n new bytes and reports whether it could. If huge pages
// were asked for, the number of faults shows whether they were mapped.
func (o *OptionalCalls) checkHugePages(asked bool, n int64, touch func() bool) (touched bool) {
	if !asked || n < hugePageBytes {
		return touch()
	}
	// Without a fault, nothing is known.
	if faults := mmap.CountFaults(func() { touched = touch() }); touched && faults > 0 {
		_ = o.observe(HugePages, errUnless(2*faults < n/int64(os.Getpagesize())))
	}
	return touched
}

// checkReserved records whether an allocation with the result err gave f its first n bytes. Some
// file systems, such as ZFS, only pretend to. A full disk says nothing about the technique.
func (o *OptionalCalls) checkReserved(f *os.File, n int64, err error) {
	if errors.Is(err, errors.ErrUnsupported) {
		_ = o.observe(ReservedBlocks, err)
	} else if allocated, statErr := fsutil.AllocatedBytes(f); err == nil && statErr == nil {
		_ = o.observe(ReservedBlocks, errUnless(allocated >= n))
	}
}

// checkDirect calls and times read, which reads the page at pos with direct I/O. Some file systems
// serve that through the page cache, so it checks that the first few uncached pages stay uncached.
func (f *File) checkDirect(pos int64, read func() error) error {
	const checks = 8
	o, uncached := f.opt.Optional, false
	if o.directChecks.Load() < checks {
		resident, err := f.region.Resident(pos, 1)
		uncached = err == nil && !resident
	}
	began := time.Now()
	err := read()
	if errors.Is(err, errors.ErrUnsupported) {
		return o.observe(DirectIO, err)
	}
	f.opt.DirectReads.AddSince(began)
	if err == nil && uncached {
		o.directChecks.Add(1)
		resident, _ := f.region.Resident(pos, 1) // it has just worked
		_ = o.observe(DirectIO, errUnless(!resident))
	}
	return err
}
