package scenario

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "commitlab/engine"
)

// A kill loses the buffered queue entries, so only the corrupt record knew its queue's end.
func TestCorruptionSkip_UsesNoOffsetTwice(t *testing.T) {
	t.Parallel()
	const queues, bodyAt = 4, 88
	o := small(Options{MaxMappedQueues: 1, DisableIndex: true})
	for _, earlier := range []string{"none", "kept", "expired"} {
		s := openQuietly(t, scratch(t), o)
		for i := range 2 * queues {
			if earlier != "none" || i%queues != 2 {
				put(t, s, newMessage("topic", int32(i%queues), "earlier"))
			}
		}
		for range 5 {
			put(t, s, newMessage("filler", 0, text("filler", 4000)))
		}
		victim := put(t, s, newMessage("topic", 2, "corrupt"))
		put(t, s, newMessage("filler", 0, "after"))
		dispatched(t, s)
		saveCheckpoint(t, s)
		if earlier == "expired" {
			_, err := s.DeleteOldest(math.MaxInt64)
			noErrors(t, err)
		}
		killed := kill(t, s)

		topicAt := bodyAt + len("corrupt") + 1
		for name, corrupt := range map[string]func([]byte){
			"body":         func(b []byte) { b[bodyAt] ^= 1 },
			"time":         func(b []byte) { b[45] ^= 1 },
			"size":         func(b []byte) { b[2] ^= 1 },
			"queue id":     func(b []byte) { b[15] ^= 1 },
			"queue offset": func(b []byte) { b[21] ^= 1 },
			"topic":        func(b []byte) { b[topicAt] ^= 0x80 },
			"zeros":        func(b []byte) { clear(b[:victim.Size]) },
		} {
			if earlier != "kept" && name != "body" && name != "time" {
				continue // nothing else on the disk shows that the queue has existed
			}
			t.Run(fmt.Sprintf("%s, earlier messages %s", name, earlier), func(t *testing.T) {
				dir := filepath.Join(scratch(t), "copy")
				noErrors(t, os.CopyFS(dir, os.DirFS(killed)))
				patch(t, dir, o.CommitLogFileBytes, victim.PhysicalOffset, corrupt)
				skip := o
				skip.OnCorruption = CorruptionSkip
				s := openUnaudited(t, dir, skip, "its log is corrupt")
				_, end := s.QueueBounds("topic", 2)
				for _, event := range []string{"killed", "repaired"} {
					if event == "killed" {
						dir = kill(t, s)
					}
					noErrors(t, s.Close())
					if event == "repaired" {
						_, err := Repair(t.Context(), dir, o)
						noErrors(t, err)
					}
					s = openUnaudited(t, dir, o, "its log is corrupt")
				}
				p := put(t, s, newMessage("topic", 2, "new"))
				dispatched(t, s)
				if p.QueueOffset <= victim.QueueOffset || p.QueueOffset != end {
					t.Fatalf("the next offset is %d, and was %d at first; want more than %d", p.QueueOffset, end, victim.QueueOffset)
				}
				r, err := tryGet(s, "topic", 2, victim.QueueOffset, 1, nil)
				r.Release()
				if _, missed := errors.AsType[*MissedError](err); !missed && victim.QueueOffset > 0 {
					t.Errorf("reading the corrupt message gives %v, want a MissedError", err)
				}
				if _, next := s.QueueBounds("topic", 1); name == "body" && next != 2 {
					t.Errorf("another queue ends at %d, want 2", next)
				}
				noErrors(t, s.Close())
				verified(t, s)
			})
		}
	}
}

// The quiet queue skips offsets, because it could have had the record that is lost.
func TestCorruptionSkip_ReportsSkippedOffsetsAsOnlyPossiblyLost(t *testing.T) {
	t.Parallel()
	o := small(Options{MaxMappedQueues: 1, DisableIndex: true})
	s := openQuietly(t, scratch(t), o)
	put(t, s, newMessage("quiet", 0, "only"))
	victim := put(t, s, newMessage("busy", 0, text("corrupt", 500)))
	put(t, s, newMessage("busy", 0, "after"))
	dispatched(t, s)
	saveCheckpoint(t, s)
	dir := kill(t, s)
	patch(t, dir, o.CommitLogFileBytes, victim.PhysicalOffset, func(b []byte) { clear(b[:victim.Size]) })
	o.OnCorruption = CorruptionSkip
	_, err := tryGet(openUnaudited(t, dir, o, "its log is corrupt"), "quiet", 0, 1, 1, nil)
	if _, ok := errors.AsType[*MissedError](err); !ok || !strings.Contains(err.Error(), "may be lost") || !strings.Contains(err.Error(), "never") {
		t.Errorf("got %v, want a MissedError that leaves open whether there were messages", err)
	}
}
