package commitlog

import "fmt"

// A CorruptionError reports that a durable part of the commit log does not contain valid records.
// The store does not open such a log by default, because truncating it there would lose data.
type CorruptionError struct {
	File      string // path of the corrupt file
	Offset    int64  // log offset at which the corruption starts
	Position  int64  // byte position of the corruption within File
	NextValid int64  // log offset of the next valid record, or -1 if there is none
	Durable   int64  // log offset up to which the log was durable, or -1 if unknown
	Reason    error  // why the bytes at Offset are not a valid record
}

func (e *CorruptionError) Error() string {
	detail := fmt.Sprintf("a valid record follows at log offset %d", e.NextValid)
	if e.NextValid < 0 && e.Durable < 0 {
		detail = "the file has no valid record, and the store did not crash"
	} else if e.NextValid < 0 {
		detail = fmt.Sprintf("no valid record follows, but the log was durable up to log offset %d", e.Durable)
	}
	return fmt.Sprintf("commit log is corrupt in %s at byte %d (log offset %d): %v; %s, so the log was not truncated and nothing was changed (to open it anyway, set the option onCorruption to skip or truncate)",
		e.File, e.Position, e.Offset, e.Reason, detail)
}

func (e *CorruptionError) Unwrap() error { return e.Reason }
