package segment

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// ErrTruncated means that another process has shortened a file that is in use.
var ErrTruncated = errors.New("truncated by another process")

// CheckLength returns an error that wraps ErrTruncated if another process has shortened the open
// file. Accessing the mapping past the new end would fault, and pwrite there would leave a hole.
func (f *File) CheckLength() error {
	return f.withDescriptor(f.checkLength)
}

// checkLength returns ErrTruncated if file is shorter than f.size. It moves the descriptor's
// offset.
//
// It uses lseek because fstat also queries the modification time. Since Linux 6.13, such a query
// makes the next write update the inode. On ext4 without a journal, every sync would then write the
// inode too.
func (f *File) checkLength(file *os.File) error {
	length, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return fmt.Errorf("find the length of %s: %w", f.Path(), err)
	}
	if length < f.size {
		return fmt.Errorf("%s was %w: %d bytes, expected %d", f.Path(), ErrTruncated, length, f.size)
	}
	return nil
}

// lengthen extends a truncated file to its full length. It first removes a partial entry at the
// end, which could look valid once it is padded with zeros.
func (f *File) lengthen(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if info.Size() >= f.size {
		return nil
	}
	f.metadata.needsSync.Store(true)       // the new length must become durable
	f.allocatedPos.Store(0)                // the truncation has freed blocks
	entryBytes := max(f.opt.EntryBytes, 1) // the option is 0 if entries have no fixed size
	partialEntryBytes := info.Size() % entryBytes
	if err := file.Truncate(info.Size() - partialEntryBytes); err != nil {
		return err
	}
	if f.shortOnDisk.Load() {
		// The file was already short when it was loaded. No later write is certain to replace the
		// partial entry, so its removal must be durable.
		if err := f.opt.Disk.SyncFile(file); err != nil {
			return asSyncError(err)
		}
	}
	if err := file.Truncate(f.size); err != nil {
		return err
	}
	f.shortOnDisk.Store(false) // cleared last, because a reader may be opening the file
	return nil
}
