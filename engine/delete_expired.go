package engine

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
