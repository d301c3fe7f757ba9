package segment

import (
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
	PacedDeletion  = "paced deletion"
)

// ErrNoEffect means that the system calls of a technique succeeded, but changed nothing.
var ErrNoEffect = errors.New("the call had no effect")

// ErrCopyOnWrite means that reserved blocks do not keep a write from finding the disk full.
var ErrCopyOnWrite = errors.New("the file system needs new space to overwrite a block")

// An Effect counts the checks of a technique by their result.
type Effect struct {
	Worked, Failed int64
	Err            error // of the first that failed
}

// recordCheck records the result of one check of a technique.
func (o *OptionalCalls) recordCheck(technique string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.effects == nil {
		o.effects = make(map[string]Effect)
	}
	effect := o.effects[technique]
	if err == nil {
		effect.Worked++
	} else {
		effect.Failed++
		if effect.Err == nil {
			effect.Err = err
		}
	}
	o.effects[technique] = effect
}

// Effects returns, for each technique that has been used, how often it worked and how often it
// failed.
func (o *OptionalCalls) Effects() map[string]Effect {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.effects)
}

// recordEffect records whether the successful system calls of a technique had an effect.
func (o *OptionalCalls) recordEffect(technique string, worked bool) {
	if worked {
		o.recordCheck(technique, nil)
	} else {
		o.recordCheck(technique, ErrNoEffect)
	}
}

// touchAndCheckHuge calls touch, which faults in n new bytes, and returns its result. With
// expectHuge, it also counts the page faults to record whether the kernel used huge pages.
func (o *OptionalCalls) touchAndCheckHuge(expectHuge bool, n int64, touch func() bool) (touched bool) {
	if !expectHuge || n < hugePageBytes {
		return touch()
	}
	faults := mmap.CountFaults(func() { touched = touch() })
	if touched && faults > 0 { // without a fault, nothing is known
		// A huge page takes one fault to read and one to write, and the thread may have others.
		// Smaller folios take at least one each, as the eight that Btrfs uses for the same bytes.
		const maxFaultsPerHugePage = 4
		smallPagesAtEnd := n % hugePageBytes / pageBytes
		o.recordEffect(HugePages, faults <= n/hugePageBytes*maxFaultsPerHugePage+smallPagesAtEnd)
	}
	return touched
}

// checkReserved records whether fallocate has really reserved wantBytes for f. Some file systems,
// such as ZFS, report success without reserving anything. An unsupported call counts as a failure,
// and so does copy-on-write. Other errors, such as a full disk, are not recorded.
func (o *OptionalCalls) checkReserved(f *os.File, wantBytes int64, fallocateErr error) {
	if errors.Is(fallocateErr, errors.ErrUnsupported) {
		o.recordCheck(ReservedBlocks, fallocateErr)
		return
	}
	if fsutil.CopiesOnWrite(f) {
		o.recordCheck(ReservedBlocks, ErrCopyOnWrite)
		return
	}
	allocatedBytes, statErr := fsutil.AllocatedBytes(f)
	if fallocateErr == nil && statErr == nil {
		o.recordEffect(ReservedBlocks, allocatedBytes >= wantBytes)
	}
}

// runDirectRead calls read, which reads at byte pos with direct I/O, and records its duration.
//
// It also tests whether direct I/O really bypasses the page cache, which it does not on some file
// systems. A page that was uncached before the read must still be uncached afterwards. The tests
// stop after maxChecks results, counted across all files.
func (f *File) runDirectRead(pos int64, read func() error) error {
	const maxChecks = 8
	o := f.opt.OptionalCalls
	wasUncached := false
	if o.directChecks.Load() < maxChecks {
		resident, err := f.region.Resident(pos, 1)
		wasUncached = err == nil && !resident
	}
	began := time.Now()
	err := read()
	if errors.Is(err, errors.ErrUnsupported) {
		o.recordCheck(DirectIO, err)
		return err
	}
	f.opt.DirectReads.AddSince(began)
	if err == nil && wasUncached {
		o.directChecks.Add(1)
		resident, _ := f.region.Resident(pos, 1) // the same call succeeded above
		o.recordEffect(DirectIO, !resident)
	}
	return err
}
