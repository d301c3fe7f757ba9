package engine

import "fmt"

// Confirm lets readers find all messages that end at or before a log offset, usually the End of
// a PutResult. It has an effect only with the option Replicated, and a lower offset than before
// changes nothing. The checkpoint saves the offset for the next Open, every second and at Close.
//
// An offset past the end of the log would confirm messages that have not been put yet. It fails
// with ErrInvalidArgument and confirms nothing. After Close the error is ErrClosing.
func (s *Store) Confirm(offset int64) error {
	end := s.log.Appended()
	switch {
	case s.reader.isClosing():
		return fmt.Errorf("confirm offset %d: %w", offset, ErrClosing)
	case offset > end:
		return fmt.Errorf("confirm offset %d: %w: the log ends at %d", offset, ErrInvalidArgument, end)
	case s.dispatch == nil:
		return nil
	}
	s.dispatch.Confirm(offset)
	return nil
}
