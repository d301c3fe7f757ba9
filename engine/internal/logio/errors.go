package logio

import (
	"errors"
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
)

// Classify wraps a commit log error in ErrDiskFull or ErrClosing where one of them applies.
func Classify(err error) error {
	switch {
	case fsutil.IsDiskFull(err):
		return fmt.Errorf("%w: %w", retention.ErrDiskFull, err)
	case errors.Is(err, segment.ErrClosed), errors.Is(err, segment.ErrBuffersClosed):
		return fmt.Errorf("%w: %w", commitlog.ErrClosing, err)
	}
	return err
}

// Unreadable wraps err in commitlog.ErrUnreadable.
func Unreadable(err error) error { return fmt.Errorf("%w: %w", commitlog.ErrUnreadable, err) }
