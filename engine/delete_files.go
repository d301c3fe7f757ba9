package engine

import (
	"fmt"
	"time"

	"commitlab/engine/internal/retention"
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
	return s.cleaner.deleteExpired(s.closing)
}

// manualBatches is the maximum number of batches of files that one DeleteExpired call deletes.
const manualBatches = 20

// deleteExpired implements Store.DeleteExpired. Once the store begins to close, it no longer pauses
// between commit log files.
func (c *cleaner) deleteExpired(closing <-chan struct{}) (Deleted, error) {
	var d Deleted
	for range manualBatches * c.policy.Batch {
		c.mu.Lock()
		size, err := c.retire(time.Now(), retention.Expired, c.limit())
		c.mu.Unlock()
		if err != nil {
			return d, fmt.Errorf("delete expired files: %w", err)
		}
		if size == 0 {
			break
		}
		d.Files++
		d.Bytes += size
		select {
		case <-time.After(c.pause):
		case <-closing:
		}
	}
	for more := true; more; {
		c.mu.Lock()
		err := c.finish(time.Now())
		more = len(c.pending.queues) > 0
		c.mu.Unlock()
		if err != nil {
			return d, fmt.Errorf("delete expired files: %w", err)
		}
		if more {
			time.Sleep(c.pause)
		}
	}
	return d, nil
}

// DeleteOldest deletes the oldest commit log file now, whatever its age, if it ends at or before the
// log offset limit. It is for a program that has its own retention policy, and never pauses, but
// freeing 1 GiB can take a second. It returns the offset at which the oldest file on disk then starts.
//
// The file is kept, which is not an error, if it is being written, is not yet flushed and dispatched,
// or holds undelivered delayed messages (see Options.DisableKeepDelayed), and while 32 deleted files
// are waiting to be unmapped. With DestroyBlocking, a file that readers hold only becomes unreadable,
// and a later call or retention pass deletes it.
//
// The index and consume queue files that point only to deleted records are deleted too: those of up
// to 10 queues during the call, and the others in the background.
func (s *Store) DeleteOldest(limit int64) (start int64, err error) {
	c := s.cleaner
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	size, err := c.retire(now, retention.Oldest, min(limit, c.limit()))
	if size > 0 {
		err = c.finish(now)
	}
	if err != nil {
		return 0, fmt.Errorf("delete the oldest file: %w", err)
	}
	if c.blocked {
		return c.log.FileStates()[0].Base, nil
	}
	return c.log.Min(), nil
}
