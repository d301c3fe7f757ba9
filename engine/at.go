package engine

// A View is the result of At: one message, whose bytes point into the mapped log file and are valid
// until the view is released. The rules of [Result] for copies and concurrency apply.
type View struct {
	StoredMessage
	lease lease
}

// Release ends the lifetime of the message's bytes and sets the byte slices of v to nil. Further
// calls do nothing, whether on v or on a copy of it.
func (v *View) Release() {
	if h := v.lease.end(); h != nil {
		v.dropBytes()
		h.free()
	}
}

// CopyAndRelease is [Result.CopyAndRelease] for the one message of v.
func (v *View) CopyAndRelease() (StoredMessage, error) {
	h := v.lease.end()
	if h == nil {
		return StoredMessage{}, errReleased
	}
	defer h.free()
	defer v.dropBytes()
	copies, err := h.copy([]StoredMessage{v.StoredMessage})
	if err != nil {
		return StoredMessage{}, err
	}
	return copies[0], nil
}

// Revoked is [Result.Revoked] for the one message of v.
func (v *View) Revoked() bool { return v.lease.revoked() }

// At returns the message whose record begins at a physical offset. The caller must release the
// view. The error is ErrNotFound for an offset outside the log or between records, and
// ErrUnreadable if the record cannot be read from the disk.
func (s *Store) At(offset int64) (v View, err error) {
	view, err := s.reader.at(&v.StoredMessage, offset, 0)
	if err != nil {
		return View{}, err
	}
	v.lease = newLease()
	v.lease.holder.views = append(v.lease.holder.views, view)
	return v, nil
}
