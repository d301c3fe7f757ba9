package engine

import "fmt"

// Confirm makes all messages that end at or before a commit log offset visible to readers. The
// offset is usually the End of a [PutResult]. Confirm has an effect only with Options.Replicated,
// and ignores an offset that is lower than an earlier one. The confirmed offset is saved every
// second and at Close, and the next Open restores it.
//
// An offset past the end of the log fails with [ErrInvalidArgument] and confirms nothing. Once
// Close has begun the error is [ErrClosing].
func (s *Store) Confirm(offset int64) error {
	end := s.log.Appended()
	switch {
	case s.reader.IsClosing():
		return fmt.Errorf("confirm offset %d: %w", offset, ErrClosing)
	case offset > end:
		return fmt.Errorf("confirm offset %d: %w: the commit log ends at offset %d", offset, ErrInvalidArgument, end)
	}
	s.dispatch.Confirm(offset)
	return nil
}
