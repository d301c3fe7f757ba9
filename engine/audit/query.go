package audit

import "commitlab/engine/message"

// A Query finds the messages of one topic through the consume queues or the key index. It may be
// used on a store that another process has open. Each method calls a function once for each
// message. If that function returns an error, the method stops and returns the error.
//
// Messages that were deleted or lie in a skipped range are omitted. In place of any other message
// that is corrupt or lost, the function gets a [FaultLine].
//
// A Query sees only the queue entries and keys that are in the files. In a store that is open or
// has crashed, those of the newest messages can be missing.
type Query struct {
	Topic string
	Limit int // maximum number of messages; zero or less means no limit
}

// intactAt is like at, but also verifies the checksum of the body.
func (l *logWalk) intactAt(offset int64) (rec message.Record, missing string, err error) {
	rec, missing, err = l.at(offset)
	if missing != "" && err == nil {
		l.probe.path = "" // a running store may have written the record since the window was filled
		rec, missing, err = l.at(offset)
	}
	if len(rec.Body) > 0 && missing == "" && message.Checksum32(rec.Body) != rec.BodyCRC {
		missing = "a record whose body does not match its checksum"
	}
	return rec, missing, err
}

// isOmitted reports whether the record at a log offset is absent for a reason other than new
// corruption.
func (l *logWalk) isOmitted(offset int64) bool {
	_, skipped := l.report.skipped(offset)
	deleted := offset >= 0 && offset < l.report.CommitLog.Min
	inAnotherDirectory := l.partial && l.files.at(offset) < 0
	return skipped || deleted || inAnotherDirectory
}
