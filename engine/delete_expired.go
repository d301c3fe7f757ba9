package engine

// Deleted is what a deletion by hand did.
type Deleted struct {
	Files int   `json:"files"` // of the commit log
	Bytes int64 `json:"bytes"`
}

// DeleteExpired deletes expired files of the commit log now, whatever the hour,
// and what points to them in queues and index: at most 20 batches, with the usual
// pause after each file, and none while 32 files wait to be taken down: then the next
// call goes on. When it returns the files are off the log; their disk space follows
// by the option destroy. What has expired is as with the option
// fileReserved.
func (s *Store) DeleteExpired() (Deleted, error) {
	return s.cleaner.deleteExpired(s.closing)
}
