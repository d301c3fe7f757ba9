package engine

import "fmt"

// A View holds the single message that [Store.At] returns. Its bytes are valid until the view is
// released. The rules of [Result] for copies and concurrent use apply to a View too.
type View struct {
	StoredMessage
	lease lease
}

// Release invalidates the message's bytes and sets the byte slices of v to nil. Later calls do
// nothing, whether on v or on a copy of it.
func (v *View) Release() {
	if h := v.lease.takeHolder(); h != nil { // nil if v or a copy was already released
		v.dropBytes()
		h.free()
	}
}

// CopyAndRelease copies the message to ordinary Go memory and releases v. It can fail in the same
// ways as [Result.CopyAndRelease].
func (v *View) CopyAndRelease() (StoredMessage, error) {
	h := v.lease.takeHolder()
	if h == nil {
		return StoredMessage{}, errReleased
	}
	defer h.free()
	defer v.dropBytes()
	copies, err := h.copyMessages([]StoredMessage{v.StoredMessage})
	if err != nil {
		return StoredMessage{}, err
	}
	return copies[0], nil
}

// Revoked reports whether the message's bytes were replaced by zeros; see [Result.Revoked].
func (v *View) Revoked() bool { return v.lease.revoked() }

// At returns the message whose record starts at the given byte offset in the commit log, such as
// the PhysicalOffset of a [PutResult]. It does not need the message to be dispatched. The caller
// must release the view.
//
// The error is [ErrNotFound] if no record starts at the offset, or it was deleted or lies in a
// range that Open has skipped. It is a [*CorruptionError] if the log is corrupt at the offset,
// [ErrUnreadable] if the record cannot be read from the disk, and [ErrClosing] if the store is
// closed.
func (s *Store) At(offset int64) (v View, err error) {
	if s.reader.IsClosing() {
		return View{}, fmt.Errorf("read commit log: %w", ErrClosing)
	}
	view, err := s.reader.ReadRecord(&v.Record, offset, unknownSize)
	if err != nil {
		// Reading from the middle of an intact record also looks like corruption.
		if isCorruption(err) && s.log.IsInterior(offset) {
			err = fmt.Errorf("read commit log: %w: offset %d is inside a record or the padding of a file",
				ErrNotFound, offset)
		}
		return View{}, err
	}
	v.setBytes(&view)
	// The lease keeps the bytes valid until the caller releases v.
	v.lease = newLease()
	v.lease.holder.views = append(v.lease.holder.views, view)
	return v, nil
}
