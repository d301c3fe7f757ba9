package audit

import (
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Query finds the messages of one topic through the consume queues or the key index. It may be
// used on a store that is read-only, or that another process has open. Each method calls a function
// once for each message. If that function returns an error, the method stops and returns the error.
//
// Messages that were deleted, by retention or with their topic, or lie in a skipped range are
// omitted. In place of any other message that is corrupt or lost, the function gets a [FaultLine].
//
// A Query sees only the queue entries and keys that are in the files. In a store that is open or
// has crashed, those of the newest messages can be missing.
type Query struct {
	Topic string
	Limit int  // maximum number of messages; zero or less means no limit
	Body  bool // fill in RecordLine.Body
}

// recordLine describes a record that q has found.
func (q Query) recordLine(rec *message.Record) RecordLine {
	line := recordLine(rec)
	if q.Body {
		line.Body = append([]byte{}, rec.Body...) // not nil, even if it is empty
	}
	return line
}

// intactRecordAt is like recordAt, but also verifies the checksum. If it finds no intact record, it
// reads the file again, because a running store may have just written the record.
func (l *logWalk) intactRecordAt(offset int64) (rec message.Record, foundInstead string, err error) {
	rec, foundInstead, err = l.checkedRecordAt(offset, message.ChecksumStrongest)
	if err != nil || foundInstead == "" {
		return rec, foundInstead, err
	}
	if err := l.addNewFiles(offset); err != nil {
		return rec, "", err
	}
	l.lookupBuffer.invalidate()
	return l.checkedRecordAt(offset, message.ChecksumStrongest)
}

// openLogForQuery is like openLog, but also loads the list of deleted topics.
func openLogForQuery(dir string) (*logWalk, error) {
	l, err := openLog(dir)
	if err != nil {
		return nil, err
	}
	l.report.State.DeletedTopics, err = storedir.Layout(dir).LoadDeletedTopics()
	return l, err
}

// isOmitted reports whether queries silently omit the record at a log offset, because it is in a
// skipped range, has expired, or is in a log file outside the store directory.
func (l *logWalk) isOmitted(offset int64) bool {
	_, skipped := l.report.skippedRangeAt(offset)
	expired := offset >= 0 && offset < l.report.CommitLog.Min // a negative offset is corrupt
	inAnotherDirectory := l.hasExternalFiles && l.files.indexOf(offset) < 0
	return skipped || expired || inAnotherDirectory
}
