package engine

import (
	"fmt"
	"time"
	"unicode/utf8"

	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// Deleted reports how much of the commit log DeleteExpired removed.
type Deleted struct {
	Files int   `json:"files"` // number of commit log files
	Bytes int64 `json:"bytes"`
}

// DeleteExpired immediately deletes the commit log files that are older than Options.FileReserved,
// regardless of Options.DeleteWhen. It also deletes the consume queue and index files that point
// only to those files. It deletes nothing if the store remembers no retention time.
//
// For an hour after downtime or a jump of the clock, that time does not count toward the age of a
// file; see Options.FileReserved. On a full disk, DeleteExpired ends this wait.
//
// One call deletes at most 200 commit log files and pauses for Options.DeleteFileInterval after
// each. It stops early while 32 deleted files are waiting to be unmapped; call it again to
// continue. When it returns, the deleted messages can no longer be read. Options.Destroy determines
// when their disk space is freed.
func (s *Store) DeleteExpired() (Deleted, error) {
	files, err := s.cleaner.DeleteExpired()
	deleted := Deleted{Files: files, Bytes: int64(files) * s.opt.CommitLogFileBytes}
	if err != nil { // some files may have been deleted before it
		return deleted, fmt.Errorf("delete expired files: %w", err)
	}
	return deleted, nil
}

// DeleteOldest deletes the oldest commit log file now, whatever its age, if it ends at or before
// the log offset limit. It is for a program that has its own retention policy. It returns the
// offset at which the oldest file on disk then starts. Options.Destroy determines when the space is
// freed.
//
// The file is kept, without an error, in these cases:
//
//   - It is being written, or is not yet flushed and dispatched.
//   - It holds undelivered delayed messages.
//   - 32 deleted files are already waiting to be unmapped.
//
// With DestroyBlocking, if a read of the file is in progress, the call only makes it unreadable.
// A later call or retention pass deletes it.
//
// The index and consume queue files that point only to deleted records are deleted too: those of up
// to 10 queues during the call, and the others in the background.
func (s *Store) DeleteOldest(limit int64) (start int64, err error) {
	start, err = s.cleaner.DeleteOldest(limit)
	if err != nil {
		return 0, fmt.Errorf("delete the oldest file: %w", err)
	}
	return start, nil
}

// DeleteTopic deletes all queues of a topic. Afterwards Get reports [NoMessageInQueue] for them,
// and no read of a queue or a key finds a message that was put before the call. Results that readers still
// hold remain valid. Deleting an unknown topic is not an error.
//
// The positions of the topic's consumers are removed. A running consumer finishes the message that it
// is handling, skips the others without an error, and waits for new ones.
//
// Removing thousands of queues takes seconds. If a message is put to the topic meanwhile, that
// message and all later ones, of any topic, become readable only afterwards.
//
// Delayed messages that wait for the topic are never delivered.
//
// The messages stay in the commit log until retention deletes their files, and until then At still
// finds them.
//
// Putting a message to the topic later creates its queue again. Queue offsets continue where they
// left off, so that no offset is used twice. For that, the store keeps the next offsets of all
// deleted topics, in memory and in a file.
//
// The error is [ErrIllegalMessage] for a system topic, or [ErrClosing]. If files
// cannot be removed, DeleteTopic returns that error and may be called again; the store also retries
// after each retention pass. Until a retry succeeds, a new message of the topic stops dispatch; see
// [ErrDispatchStopped].
func (s *Store) DeleteTopic(topic string) error {
	if holdsPendingMessages(topic) {
		return fmt.Errorf("delete topic %s: %w: a system topic cannot be deleted", topic, ErrIllegalMessage)
	}
	if !utf8.ValidString(topic) { // no put accepts it, and the file of deletions would alter it
		return nil
	}
	if err := s.cleaner.DeleteTopic(topic); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	s.positions.DeleteTopic(topic)
	// This takes seconds for thousands of queues, so no lock is held. Close may run meanwhile.
	if err := s.queues.Remove(topic); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	return nil
}

// holdsPendingMessages reports whether a topic holds the delayed or prepared messages of other topics.
func holdsPendingMessages(topic string) bool {
	return topic == message.ScheduleTopic || topic == message.HalfTopic
}

// removeFromCheckpoint keeps the next Open from taking the queues of a deleted topic for lost ones. It
// must run before their files are removed.
func (s *Store) removeFromCheckpoint(topic string) {
	s.queueFlusher.Forget(topic)
	_ = s.checkpoint.UpdateDigest() // the checkpoint loop retries; until then, a crash only makes Open read more
}

// A DestroyPhase describes one phase of deleting a file; see Options.OnDestroy.
type DestroyPhase struct {
	Path     string // path of the file before it was deleted
	Name     string // one of the Phase constants
	Start    time.Time
	Duration time.Duration
	Paused   time.Duration // the part of a PhaseClose spent in the pauses of a gradual truncation
	Bytes    int64         // size of the file
}

// These are the values of DestroyPhase.Name. PhaseSync occurs only for commit log files, and again
// if the deletion has to be retried.
const (
	PhaseSync   = retention.PhaseSync // making the next offsets of the queues durable
	PhaseWait   = segment.PhaseWait   // waiting for the reads in progress to end
	PhaseUnlink = segment.PhaseUnlink // unlinking the file
	PhaseUnmap  = segment.PhaseUnmap  // unmapping the file
	PhaseClose  = segment.PhaseClose  // closing the file, which frees its disk blocks
	PhaseTotal  = segment.PhaseTotal  // from the first attempt, after PhaseSync, to the last phase
)

// PhaseReplace is never reported.
//
// Deprecated: The store does not replace the pages of a deleted file.
const PhaseReplace = "replace"

// destroyObserver adapts OnDestroy to the internal type. It returns nil if OnDestroy is nil.
func (o Options) destroyObserver() func(segment.DestroyPhase) {
	report := o.OnDestroy
	if report == nil {
		return nil
	}
	return func(s segment.DestroyPhase) { report(DestroyPhase(s)) }
}
