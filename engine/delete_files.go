package engine

import (
	"fmt"
)

// Deleted reports how much of the commit log DeleteExpired removed.
type Deleted struct {
	Files int   `json:"files"` // number of commit log files
	Bytes int64 `json:"bytes"`
}

// DeleteExpired deletes the commit log files that are older than Options.FileReserved now,
// regardless of Options.DeleteWhen. It also deletes the consume queue and index files that point
// only to those files.
//
// One call deletes at most 200 commit log files and pauses for Options.DeleteFileInterval after
// each. It stops early while 32 deleted files are waiting to be unmapped; call it again to
// continue. When it returns, the deleted messages can no longer be read. Options.Destroy determines
// when their disk space is freed.
func (s *Store) DeleteExpired() (Deleted, error) {
	files, err := s.cleaner.DeleteExpired()
	if err != nil {
		err = fmt.Errorf("delete expired files: %w", err)
	}
	return Deleted{Files: files, Bytes: int64(files) * s.opt.CommitLogFileBytes}, err
}

// DeleteOldest deletes the oldest commit log file now, whatever its age, if it ends at or before
// the log offset limit. It is for a program that has its own retention policy. It returns the
// offset at which the oldest file on disk then starts. Options.Destroy determines when the space is
// freed.
//
// The file is kept, which is not an error, if it is being written, is not yet flushed and
// dispatched, or holds undelivered delayed messages (see Options.DisableKeepDelayed), and while 32
// deleted files are waiting to be unmapped. With DestroyBlocking, a file that readers hold only
// becomes unreadable, and a later call or retention pass deletes it.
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
