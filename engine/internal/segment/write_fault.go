package segment

import (
	"errors"
	"fmt"
	"syscall"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// ExplainFault adds the cause to an error from a write to the file's mapping, because a memory fault
// has no errno. The cause is ErrTruncated, an I/O error or a full disk; see fsutil.IsDiskFull. Other
// errors and faults in other files are returned unchanged. Only the file's writer may call it.
func (f *File) ExplainFault(err error) error {
	fault, ok := errors.AsType[*mmap.FaultError](err)
	if !ok || fault.File != f.Path() {
		return err
	}
	return fmt.Errorf("%w: %w", err, fsutil.WithFreeSpace(f.Path(), f.causeOfFault(fault.Offset)))
}

// causeOfFault repeats the access to byte pos with system calls, which leave the byte unchanged.
//
// If they succeed, the file and the disk are sound, and the mapping was short of space. A write call
// needs blocks only for its own bytes, but a write fault needs them for the whole folio, which can
// have megabytes. Asking for the free space would not confirm that: it ignores quotas, and another
// program may have freed space since the fault.
func (f *File) causeOfFault(pos int64) error {
	if err := f.CheckLength(); err != nil {
		return err
	}
	var b [1]byte
	if _, err := f.ReadAt(b[:], pos); err != nil {
		return err
	}
	if err := f.Write(b[:], pos); err != nil {
		return err
	}
	return syscall.ENOSPC
}
