package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumer"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// Errors of [Store.Put] and [Store.PutBatch]. Like all errors of this package they are returned
// wrapped, so test them with [errors.Is].
var (
	// ErrIllegalMessage means that the message is invalid, for example because it has no topic or
	// its body exceeds Options.MaxBodyBytes. Nothing was stored, and a retry will fail again.
	ErrIllegalMessage = message.ErrIllegal
	// ErrPropertiesTooLong means that the message's properties exceed the record format's limit of
	// 32 KiB. Nothing was stored.
	ErrPropertiesTooLong = message.ErrPropertiesTooLong
	// ErrRecordTooLarge means that the encoded message or batch is too large, for example larger
	// than a commit log file. Nothing was stored.
	ErrRecordTooLarge = message.ErrRecordTooLarge
	// ErrNoTimer means that the message asks for an exact delivery time with the property
	// TIMER_DELIVER_MS, TIMER_DELAY_SEC or TIMER_DELAY_MS. Only delay levels are supported.
	ErrNoTimer = schedule.ErrNoTimer

	// ErrDiskFull means that the disk has no space or is fuller than Options.DiskWarningPercent,
	// and that no file may be deleted. A retry may succeed once space has been freed.
	ErrDiskFull = retention.ErrDiskFull
	// ErrOverloaded means that the store is overloaded or its disk is stalled, and the put has
	// stopped waiting. Nothing was stored; retry.
	ErrOverloaded = commitlog.ErrOverloaded

	// ErrFlushTimeout means that the message was stored, but was not flushed to disk within
	// Options.PutTimeout, or before the context ended.
	ErrFlushTimeout = commitlog.ErrFlushTimeout

	// ErrClosing means that Close has been called. Reads return it too.
	ErrClosing = commitlog.ErrClosing
	// ErrSyncFailed means that a flush to disk has failed, or has found that another program
	// truncated, removed or replaced the log file being written. The store accepts no more messages
	// until it is opened again.
	ErrSyncFailed = commitlog.ErrSyncFailed
)

// Errors of the methods that read messages.
var (
	// ErrNotFound means that no record starts at the given commit log offset, for example because
	// it was deleted. A corrupt record gives a [CorruptionError] instead.
	ErrNotFound = commitlog.ErrNotFound
	// ErrUnreadable means that a record or queue entry cannot be read from the disk at the moment.
	// A retry may succeed.
	ErrUnreadable = commitlog.ErrUnreadable
	// ErrRevoked is never returned.
	//
	// Deprecated: The store cannot take a message away from its reader.
	ErrRevoked = errors.New("the message was revoked")
	// ErrNoIndex means that a query needs the index, and Options.DisableIndex has turned it off.
	ErrNoIndex = errors.New("the index is disabled (option index is off, now or in an earlier Open; see the option forgetOptions)")
)

// ErrConsumerRunning means that a call of [Store.Consume] for the same name and queue has not
// returned yet.
var ErrConsumerRunning = consumer.ErrRunning

// ErrInvalidArgument means that an argument is out of range. The store is unchanged.
var ErrInvalidArgument = errors.New("invalid argument")

// ErrDispatchBehind means that a fault, such as a full disk, keeps messages of the commit log out of
// the consume queues or the index. Query, Get and OffsetByTime return it if their answer may be
// incomplete. If Close returns it, the next Open adds the missing entries.
var ErrDispatchBehind = dispatch.ErrBehind

// ErrDispatchStopped means that no further message can reach its queue or the index. Puts then fail
// and store nothing. Wait, Follow, Flush and Close return it too, and so do Get, Query and
// OffsetByTime if their answer may be incomplete. Intact earlier messages remain readable. The
// error also matches [ErrDispatchBehind]. Its text gives the cause and the way out:
//
//   - If a queue or the index is corrupt, close the store and open it again.
//   - If a record is corrupt, close the store and open it with [CorruptionSkip].
//   - Any other error, such as a missing permission, ends when its cause ends.
var ErrDispatchStopped = dispatch.ErrStopped

// A LockedError is returned by [Open], as a pointer, if this or another process already has the
// directory open. It has these fields:
//
//	Path      string // the lock file, or a directory that another open store uses
//	HolderPID int    // the process that holds the lock, or 0 if it is unknown
type LockedError = fsutil.LockedError

// ErrLostOrDeleted is returned by [Open] if RocketMQ was the last to use the directory, and the files
// do not show whether some queues are lost or were deleted. The error lists these queues. Set
// Options.OnMissingQueue to decide.
var ErrLostOrDeleted = handover.ErrLostOrDeleted

// An UnsupportedError is returned by [Open], as a pointer, if the directory uses a RocketMQ feature
// that this package does not support, such as batch queues, RocksDB, compaction, pending timer
// messages, DLedger, controller mode or tiered storage. It has these fields:
//
//	Feature // a string type: the feature, and the RocketMQ setting that enables it
//	Path    // a string: the file that shows that the feature is in use
type UnsupportedError = handover.UnsupportedError

// A CorruptionError reports, as a pointer, that a file of the store is corrupt. [Open] returns it
// if a part of the commit log that had been flushed is corrupt or missing, unless
// Options.OnCorruption says otherwise. Open verifies only the end of the log, so reads return it
// too. Each read method describes how to skip the corrupt message. The error never matches
// [ErrNotFound], and has these fields:
//
//	File      string // the corrupt file of the commit log, a consume queue or the index
//	Offset    int64  // log offset of the invalid bytes, or -1 if File is not a log file
//	Position  int64  // their position, relative to the start of File
//	NextValid int64  // from Open: log offset of a valid record after the corruption; otherwise -1
//	Durable   int64  // from Open: log offset up to which the log had been flushed; otherwise -1
//	Reason    error  // what is wrong with the bytes
//
// Queue entries and index items have no checksum. If one points to a wrong place in the log, the
// error may report that place. Package audit finds the cause, and [Repair] rebuilds the
// queues and the index. To give up the corrupt parts of the log, open the store once with
// [CorruptionSkip] and [RecoverFirst]. A consumer then gets a [MissedError] in their place.
type CorruptionError = commitlog.CorruptionError

// isCorruption reports whether err is or wraps a *CorruptionError.
func isCorruption(err error) bool {
	_, ok := errors.AsType[*CorruptionError](err)
	return ok
}

// classify wraps a commit log error in ErrDiskFull or ErrClosing where one of them applies.
func classify(err error) error {
	switch {
	case fsutil.IsDiskFull(err):
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	case errors.Is(err, segment.ErrClosed):
		return fmt.Errorf("%w: %w", ErrClosing, err)
	}
	return err
}

// unreadable wraps err in ErrUnreadable.
func unreadable(err error) error { return fmt.Errorf("%w: %w", ErrUnreadable, err) }
