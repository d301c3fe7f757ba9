package scenario

import (
	"bytes"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// The properties may be a part of a larger buffer of the caller's.
func TestPut_DoesNotWriteBehindTheProperties(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	const properties = "DELAY\x0118\x02"
	buffer := []byte(properties + text("other data", 100))
	before := bytes.Clone(buffer)
	put(t, s, &message.Message{Topic: "t", Properties: buffer[:len(properties)]})
	if !bytes.Equal(buffer, before) {
		t.Errorf("the caller's buffer changed to %q", buffer)
	}
}

func TestSnapshot_BelongsToTheCaller(t *testing.T) {
	t.Parallel()
	o := small(Options{OnCorruption: CorruptionSkip, RecoverFrom: RecoverFirst})
	dir, _ := written(t, o, false, newMessage("t", 0, "corrupt"), newMessage("t", 0, "intact"))
	patch(t, dir, o.CommitLogFileBytes, 0, func(b []byte) { clear(b[:message.BlankBytes]) })
	s := openUnaudited(t, dir, o, "its log is corrupt")
	clear(s.Snapshot().Recovery.Skipped)
	if s.Snapshot().Recovery.Skipped[0] == (LogRange{}) {
		t.Error("a change to one snapshot appears in the next")
	}
}
