package engine

import "fmt"

// A View holds the single message that [Store.At] returns, which belongs to the caller.
type View struct{ StoredMessage }

// Release does nothing, because a view holds no file.
func (v *View) Release() {}

// CopyAndRelease returns a clone of the message. The error is always nil.
func (v *View) CopyAndRelease() (StoredMessage, error) { return *v.Clone(), nil }

// Revoked returns false.
//
// Deprecated: The store cannot take a message away from its reader.
func (v *View) Revoked() bool { return false }

// At returns a copy of the message whose record starts at the given byte offset in the commit log, such as
// the PhysicalOffset of a [PutResult]. It does not need the message to be dispatched.
//
// The error is [ErrNotFound] if no record starts at the offset, or it was deleted or lies in a
// range that Open has skipped. It is a [*CorruptionError] if the log is corrupt at the offset,
// [ErrUnreadable] if the record cannot be read from the disk, and [ErrClosing] if the store is
// closed.
func (s *Store) At(offset int64) (v View, err error) {
	if s.reader.IsClosing() {
		return View{}, fmt.Errorf("read commit log: %w", ErrClosing)
	}
	v.bytes, err = s.reader.ReadRecord(&v.Record, nil, offset, unknownSize)
	if err != nil {
		// Reading from the middle of an intact record also looks like corruption.
		if isCorruption(err) && s.log.IsInterior(offset) {
			err = fmt.Errorf("read commit log: %w: offset %d is inside a record or the padding of a file",
				ErrNotFound, offset)
		}
		return View{}, err
	}
	return v, nil
}
