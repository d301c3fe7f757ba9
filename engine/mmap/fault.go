package mmap

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"unsafe"
)

// FaultError reports that an access to a mapped file raised SIGBUS or SIGSEGV, typically because of
// a full disk, a truncated file or an I/O error.
type FaultError struct {
	Addr   uintptr // faulting address, as reported by the kernel
	File   string  // name of the mapped file
	Offset int64   // byte offset of the access within the file
}

func (e *FaultError) Error() string {
	return fmt.Sprintf("mmap: fault at byte %d of %s (address %#x): page cannot be read or written",
		e.Offset, e.File, e.Addr)
}

// PanicOnFault is a goroutine's previous debug.SetPanicOnFault setting. GuardFaults returns it and
// Recover restores it.
type PanicOnFault bool

// GuardFaults makes memory faults in the calling goroutine panic instead of crashing the process.
// Pass its result to a deferred Recover, which restores the previous setting.
func GuardFaults() PanicOnFault {
	return PanicOnFault(debug.SetPanicOnFault(true))
}

// Recover restores the setting saved by GuardFaults and converts a fault on a mapped file into a
// *FaultError in *err. It does the same as Guard without a closure, for hot paths:
//
//	func (f *File) checksum(off, n int) (sum uint32, err error) {
//		defer mmap.Recover(&err, mmap.GuardFaults())
//		return crc32.ChecksumIEEE(f.bytes[off : off+n]), nil
//	}
//
// Recover must be deferred directly, not called from another deferred function. Guards may be
// nested. All other panics propagate. That includes a fault at an address outside the mappings of
// this package, which indicates a bug, such as a slice used after Unmap, rather than a storage
// failure.
//
// Only the goroutine that called GuardFaults is protected. A system call whose buffer is an
// inaccessible mapped page does not fault; it fails with EFAULT. A fault unwinds the stack like any
// panic, so locks taken under the guard must be released with defer.
func Recover(err *error, before PanicOnFault) {
	debug.SetPanicOnFault(bool(before))
	if cause := recover(); cause != nil {
		fault := faultOf(cause)
		if fault == nil {
			panic(cause)
		}
		*err = fault
	}
}

// Guard runs f and returns its error, or a *FaultError if f faulted on a mapped file. The effects
// that f had before the fault are not undone. See Recover for the limitations.
func Guard(f func() error) (err error) {
	defer Recover(&err, GuardFaults())
	return f()
}

// faultOf returns a FaultError if the panic value is a fault within a live mapping, and nil
// otherwise.
func faultOf(panicValue any) *FaultError {
	// For a memory fault, the runtime panics with an error that has an Addr method.
	fault, ok := panicValue.(interface {
		runtime.Error
		Addr() uintptr
	})
	if !ok {
		return nil
	}
	addr := fault.Addr()
	for key := range liveRegions.Range { // a linear search is enough, because faults are rare
		r := key.(*region)
		mappedBytes := uintptr(roundUpToPage(int64(len(r.mem))))
		offset := addr - r.startAddress() // a lower address wraps around to a large number
		if offset < mappedBytes {
			return &FaultError{Addr: addr, File: r.name, Offset: int64(offset)}
		}
	}
	return nil
}

// liveRegions is the registry of all current mappings. It is used to distinguish a storage failure
// inside a mapping from an access through an invalid pointer.
var liveRegions sync.Map // the keys are *region

// register adds r to liveRegions, so that a fault in r is reported as a FaultError.
func (r *region) register() { liveRegions.Store(r, nil) }

func (r *region) startAddress() uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(r.mem))) }
