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

// observe records the result of one check of a technique.
func (o *OptionalCalls) observe(technique string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.effects == nil {
		o.effects = make(map[string]Effect)
	}
	e := o.effects[technique]
	if err == nil {
		e.Worked++
	} else {
		e.Failed++
		e.Err = cmp.Or(e.Err, err)
	}
	o.effects[technique] = e
}

// Effects returns the checks of each technique that has been used.
func (o *OptionalCalls) Effects() map[string]Effect {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.effects)
}

// observeEffect records whether the successful system calls of a technique had an effect.
func (o *OptionalCalls) observeEffect(technique string, worked bool) {
	if worked {
		o.observe(technique, nil)
	} else {
		o.observe(technique, ErrNoEffect)
	}
}

// checkHugePages calls touch, which faults in n new bytes and reports whether it could. If huge
// pages were asked for, the number of faults shows whether they were mapped.
func (o *OptionalCalls) checkHugePages(asked bool, n int64, touch func() bool) (touched bool) {
	if !asked || n < hugePageBytes {
		return touch()
	}
	faults := mmap.CountFaults(func() { touched = touch() })
	if touched && faults > 0 { // without a fault, nothing is known
		smallPages := n / int64(os.Getpagesize())
		o.observeEffect(HugePages, 2*faults < smallPages)
	}
	return touched
}

// checkReserved records whether an allocation with the result err gave f its first n bytes. Some
// file systems, such as ZFS, only pretend to. A full disk says nothing about the technique.
func (o *OptionalCalls) checkReserved(f *os.File, n int64, err error) {
	if errors.Is(err, errors.ErrUnsupported) {
		o.observe(ReservedBlocks, err)
		return
	}
	allocated, statErr := fsutil.AllocatedBytes(f)
	if err == nil && statErr == nil {
		o.observeEffect(ReservedBlocks, allocated >= n)
	}
}

// checkDirect calls and times read, which reads the page at pos with direct I/O. Some file systems
// serve that through the page cache, so it checks that the first few uncached pages stay uncached.
func (f *File) checkDirect(pos int64, read func() error) error {
	const checks = 8
	o := f.opt.Optional
	uncached := false
	if o.directChecks.Load() < checks {
		resident, err := f.region.Resident(pos, 1)
		uncached = err == nil && !resident
	}
	began := time.Now()
	err := read()
	if errors.Is(err, errors.ErrUnsupported) {
		o.observe(DirectIO, err)
		return err
	}
	f.opt.DirectReads.AddSince(began)
	if err == nil && uncached {
		o.directChecks.Add(1)
		resident, _ := f.region.Resident(pos, 1) // it has just worked
		o.observeEffect(DirectIO, !resident)
	}
	return err
}
