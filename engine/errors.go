package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Errors of Put and PutBatch, by what the caller can do.
var (
	// The message is at fault; the same message will fail again.
	ErrIllegalMessage    = message.ErrIllegal
	ErrPropertiesTooLong = message.ErrPropertiesTooLong
	ErrRecordTooLarge    = message.ErrRecordTooLarge
	// ErrNoTimer: the message has an exact time of delivery, in TIMER_DELIVER_MS,
	// TIMER_DELAY_SEC or TIMER_DELAY_MS. Delay levels are possible.
	ErrNoTimer = errors.New("no timer: an exact time of delivery (TIMER_…) is not supported; use a delay level (DELAY)")

	// The store cannot take it now; nothing was stored, later may work.
	ErrDiskFull      = errors.New("disk is full")
	ErrPageCacheBusy = commitlog.ErrBusy

	// The message is stored, but its durability is not confirmed.
	ErrFlushTimeout = commitlog.ErrFlushTimeout

	// The store takes nothing more.
	ErrClosing    = commitlog.ErrClosing
	ErrSyncFailed = commitlog.ErrSyncFailed
)

// Errors of reads.
var (
	// ErrNotFound: there is no record at an offset.
	ErrNotFound = commitlog.ErrNotFound
	// ErrUnreadable: the disk does not give the bytes at an offset. Another attempt
	// may succeed.
	ErrUnreadable = commitlog.ErrUnreadable
	// ErrRevoked: the log file of a message was destroyed by force before the message was copied;
	// see [Result.Revoked].
	ErrRevoked = errors.New("log file was deleted and held for longer than destroyForceAfter")
	// ErrNoDispatch: the store was opened with dispatch off (or, for a query,
	// with index off), so messages can only be read by physical offset.
	ErrNoDispatch = errors.New("store does not dispatch: option dispatch or index is off")
)

// ErrInvalidArgument means that an argument is out of range. The store is unchanged.
var ErrInvalidArgument = errors.New("invalid argument")

// ErrDispatchBehind is returned by Close when queues could not follow the log to its
// end; the next Open builds what is missing. Put returns it beyond maxDispatchLag, and
// then nothing was stored.
var ErrDispatchBehind = dispatch.ErrBehind

// A LockedError is returned by Open when another process, or this one, has the
// directory open.
type LockedError = fsutil.LockedError

// An UnsupportedError is returned by Open when the directory uses a feature of RocketMQ that this
// store does not have. The features are listed in package storedir.
type UnsupportedError = storedir.UnsupportedError

// A CorruptionError is returned by Open when the commit log is damaged in the
// middle.
type CorruptionError = commitlog.CorruptionError

// classify gives an error of the commit log its place in the list above.
func classify(err error) error {
	switch {
	case fsutil.IsDiskFull(err):
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	case errors.Is(err, segment.ErrClosed), errors.Is(err, segment.ErrBuffersClosed):
		return fmt.Errorf("%w: %w", ErrClosing, err)
	}
	return err
}
