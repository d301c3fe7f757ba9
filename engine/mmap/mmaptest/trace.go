package mmaptest

import (
	"fmt"
	"slices"
)

// Op identifies the kind of a traced call.
type Op string

// These are the traced methods of Disk, Mapper and Region. The others are not traced,
// because they change neither the contents of a file nor what is durable.
const (
	OpAllocate  Op = "allocate"
	OpSyncFile  Op = "syncfile"
	OpSyncDir   Op = "syncdir"
	OpSyncFS    Op = "syncfs"
	OpPunchHole Op = "punchhole"
	OpRemove    Op = "remove"
	OpMap       Op = "map"
	OpSync      Op = "sync"
	OpSyncData  Op = "syncdata"
	OpWrite     Op = "write"
	OpAdvise    Op = "advise"
	OpPopulate  Op = "populate"
	OpLock      Op = "lock"
	OpUnlock    Op = "unlock"
	OpUnmap     Op = "unmap"
)

// MemoryOnly reports whether op affects only the mapping and not the file. That is true of all
// Region operations except syncs and writes.
func (op Op) MemoryOnly() bool {
	return slices.Contains([]Op{OpAdvise, OpPopulate, OpLock, OpUnlock, OpUnmap}, op)
}

// An Event records one call. It is recorded when the call begins, whether or not the call succeeds.
type Event struct {
	Op   Op
	Path string // file or directory
	Off  int64  // Off and N are the byte range, if the call has one
	N    int64
}

func (e Event) String() string {
	switch e.Op {
	case OpSyncFile, OpSyncDir, OpSyncFS, OpRemove:
		return fmt.Sprintf("%s %s", e.Op, e.Path)
	}
	return fmt.Sprintf("%s %s [%d,%d)", e.Op, e.Path, e.Off, e.Off+e.N)
}

// Trace returns a copy of the events recorded so far, in the order in which the calls began.
func (f *Faults) Trace() []Event {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.trace)
}

// Record adds an event to the trace. Tests use it for events that Faults cannot observe, such as
// the creation of a file or the return of a Put.
func (f *Faults) Record(e Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.trace = append(f.trace, e)
}
