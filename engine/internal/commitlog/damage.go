package commitlog

import "fmt"

// A CorruptionError reports damage: bytes of the log that were durable and are no records.
// Open refuses such a log, because a cut there would lose the records behind.
type CorruptionError struct {
	File     string // with the damage
	Offset   int64  // log offset of the first byte that is no record
	Position int64  // the same within File
	Behind   int64  // offset of a sound record behind the damage, -1 if there is none
	Durable  int64  // the durable offset, -1 if it is unknown
	Reason   error  // why the bytes at Offset are no record
}

func (e *CorruptionError) Error() string {
	behind := fmt.Sprintf("a sound record follows at log offset %d", e.Behind)
	if e.Behind < 0 && e.Durable < 0 {
		behind = "the file has no valid record, and the store did not crash"
	} else if e.Behind < 0 {
		behind = fmt.Sprintf("no sound record follows, but the log was durable up to log offset %d", e.Durable)
	}
	return fmt.Sprintf("commit log is damaged in %s at byte %d (log offset %d): %v; %s, so the log was not cut and nothing was changed (option damage: skip or truncate)",
		e.File, e.Position, e.Offset, e.Reason, behind)
}

func (e *CorruptionError) Unwrap() error { return e.Reason }
