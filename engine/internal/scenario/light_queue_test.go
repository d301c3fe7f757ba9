package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// lightMessage returns a message that is also addressed to the given light queues.
func lightMessage(topic string, id int32, body string, light ...string) *message.Message {
	m := newMessage(topic, id, body)
	queues := strings.Join(light, ",")
	m.Properties = message.Properties("TAGS\x01T\x02" + message.PropertyLightQueues + "\x01" + queues + "\x02")
	return m
}

// lightBodies reads a light queue from its first offset on.
func lightBodies(t testing.TB, s *Store, topic string) (bodies []string) {
	t.Helper()
	for offset, next := s.QueueBounds(topic, 0); offset < next; {
		r, err := tryGet(s, topic, 0, offset, 100, Tags("T"))
		if err != nil || r.Status != Found {
			t.Fatalf("get %s at %d, before %d: %v, %v", topic, offset, next, r.Status, err)
		}
		for i := range r.Messages {
			bodies = append(bodies, string(r.Messages[i].Body))
		}
		offset = r.Next
		r.Release()
	}
	return bodies
}

const lightA, lightB = "%LMQ%a", "%LMQ%b"

// A message appears in its own queue and in each light queue that it lists, even after those queues
// are rebuilt, and later messages follow it there (apache/rocketmq#3666).
func TestLightQueue_HoldsMessagesOfOtherTopics(t *testing.T) {
	t.Parallel()
	for dispatch, crc := range map[bool]bool{true: false, false: true} { // whether dispatch is on for the second half
		t.Run(fmt.Sprintf("dispatch=%v appendCRC=%v", dispatch, crc), func(t *testing.T) {
			dir := t.TempDir()
			o := small(Options{AppendCRC: crc})
			var want []string
			fill := func(s *Store, from int) {
				for i := from; i < from+150; i++ {
					want = append(want, body(i))
					put(t, s, lightMessage(fmt.Sprint("topic", i%3), int32(i%2), body(i), lightA, lightB))
					put(t, s, newMessage("topic0", 0, "in no light queue"))
				}
			}
			s := openStore(t, dir, o)
			fill(s, 0)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			o.DisableDispatch = !dispatch
			s = openStore(t, dir, o)
			fill(s, 150)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(filepath.Join(dir, "consumequeue", lightA)); err != nil {
				t.Fatal(err)
			}
			o.DisableDispatch = false
			s = openStore(t, dir, o)
			for _, topic := range []string{lightA, lightB} {
				if got := lightBodies(t, s, topic); !slices.Equal(got, want) {
					t.Errorf("%s has %d messages %.100q…, want %d", topic, len(got), got, len(want))
				}
			}
		})
	}
}

// A message that a light queue consumer sends back for retry is stored with its properties under a
// retry topic or the schedule topic. It is not added to its light queues again
// (apache/rocketmq#6473) and uses none of their offsets (apache/rocketmq#8693).
func TestLightQueue_IgnoresRetriedMessages(t *testing.T) {
	s := openStore(t, t.TempDir(), small(Options{}))
	put(t, s, lightMessage("topic", 0, "1", lightA, lightB))
	view, err := s.At(0)
	if err != nil {
		t.Fatal(err)
	}
	again := view.Message()
	again.Topic = message.RetryTopicPrefix + "group"
	put(t, s, &again)
	again.Properties, _ = again.Properties.Set(message.PropertyDelay, "18")
	put(t, s, &again)
	view.Release()
	put(t, s, lightMessage("topic", 0, "2", lightA))
	if err := s.Wait(t.Context(), lightA, 0, 1); err != nil {
		t.Fatal(err)
	}
	if got := lightBodies(t, s, lightA); !slices.Equal(got, []string{"1", "2"}) {
		t.Errorf("%s has %q", lightA, got)
	}
	if got := lightBodies(t, s, lightB); !slices.Equal(got, []string{"1"}) {
		t.Errorf("%s has %q", lightB, got)
	}
}

// A delayed message is added to its light queues once, when it is due (apache/rocketmq#6779).
func TestLightQueue_ReceivesADelayedMessageOnce(t *testing.T) {
	o := small(Options{DelayLevels: "0s"})
	s := openStore(t, t.TempDir(), o)
	m := lightMessage("topic", 0, "due", lightA)
	m.Properties, _ = m.Properties.Set(message.PropertyDelay, "1")
	put(t, s, m)
	for _, topic := range []string{"topic", lightA} {
		if err := s.Wait(t.Context(), topic, 0, 0); err != nil {
			t.Fatal(err)
		}
	}
	dispatched(t, s)
	if got := lightBodies(t, s, lightA); !slices.Equal(got, []string{"due"}) {
		t.Errorf("%s has %q", lightA, got)
	}
}

// A light queue is deleted like a topic. It keeps its messages when their own topic is deleted,
// even after a rebuild.
func TestLightQueue_IsDeletedIndependentlyOfTopics(t *testing.T) {
	dir := t.TempDir()
	o := small(Options{})
	s := openStore(t, dir, o)
	put(t, s, lightMessage("topic", 0, "1", lightA, lightB))
	dispatched(t, s)
	if err := errors.Join(s.DeleteTopic("topic"), s.DeleteTopic(lightB)); err != nil {
		t.Fatal(err)
	}
	put(t, s, lightMessage("topic", 0, "2", lightA, lightB))
	for range 2 {
		dispatched(t, s)
		for topic, want := range map[string][]string{lightA: {"1", "2"}, lightB: {"2"}, "topic": {"2"}} {
			if got := lightBodies(t, s, topic); !slices.Equal(got, want) {
				t.Errorf("%s has %q, want %q", topic, got, want)
			}
		}
		if err := errors.Join(s.Close(), os.RemoveAll(filepath.Join(dir, "consumequeue"))); err != nil {
			t.Fatal(err)
		}
		s = openStore(t, dir, o)
	}
}

// RocketMQ 5.1 to 5.3 assigned light queue offsets to messages that got no entry, so later entries
// lie before their assigned offsets (apache/rocketmq#8693). Such a queue is read as it is, and its
// missing entries are appended.
func TestLightQueue_AcceptsOffsetsSkippedByRocketMQ(t *testing.T) {
	dir := t.TempDir()
	o := small(Options{DisableDispatch: true})
	s := openUnaudited(t, dir, o, "its queues are made by hand")
	var entries []consumequeue.Entry
	for i := range int64(9) {
		p := put(t, s, lightMessage("topic", 0, body(int(i)), lightA))
		if i%3 == 0 {
			logOf(s).RaiseQueueOffset(lightA, 0, i/3+i+2) // skips one offset
		}
		entries = append(entries, consumequeue.Entry{
			PhysicalOffset: p.PhysicalOffset,
			Size:           p.Size,
			TagsCode:       int64(message.StringHash("T")),
		})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	content := make([]byte, o.ConsumeQueueFileBytes)
	for i, u := range entries[:7] {
		consumequeue.EncodeEntry(content[i*consumequeue.EntryBytes:], u)
	}
	queue := filepath.Join(dir, "consumequeue", lightA, "0")
	file := filepath.Join(queue, "00000000000000000000")
	err := errors.Join(os.MkdirAll(queue, 0o755), os.WriteFile(file, content, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	o.DisableDispatch = false
	s = openStore(t, dir, o)
	put(t, s, lightMessage("topic", 0, body(9), lightA))
	dispatched(t, s)
	got := lightBodies(t, s, lightA)
	want := []string{body(0), body(1), body(2), body(3), body(4), body(5), body(6), body(7), body(8), body(9)}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A message that lists a light queue several times is added to it once.
func TestLightQueue_IgnoresARepeatedName(t *testing.T) {
	s := openStore(t, t.TempDir(), small(Options{}))
	for i := range 2 {
		put(t, s, lightMessage("topic", 0, body(i), lightA, lightB, lightA))
	}
	dispatched(t, s)
	if got, want := lightBodies(t, s, lightA), []string{body(0), body(1)}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Put rejects an invalid light queue name. If the log already contains one, dispatch ignores it and
// continues with other messages.
func TestLightQueue_RejectsInvalidNames(t *testing.T) {
	s := openStore(t, t.TempDir(), small(Options{}))
	for _, name := range []string{"topic", "%LMQ%a/b", "", "%LMQ%" + strings.Repeat("x", 251)} {
		if _, err := s.Put(lightMessage("topic", 0, "x", lightA, name)); !errors.Is(err, ErrIllegalMessage) {
			t.Errorf("put with light queue %q: %v", name, err)
		}
	}
	_, err := s.PutBatch([]message.Message{*lightMessage("topic", 0, "x", lightA)})
	if !errors.Is(err, ErrIllegalMessage) {
		t.Errorf("put of a batch with a light queue: %v", err)
	}
	put(t, s, lightMessage("topic", 0, "names none"))
}

// After entries were lost from the end of a light queue, the next message
// must still get the light queue offset recorded in the log, even if it is dispatched together with
// a message that was unconfirmed at Open.
func TestLightQueue_KeepsItsOffsetsAfterLostEntries(t *testing.T) {
	o := small(Options{})
	s := openUnaudited(t, scratch(t), o, "it is opened again")
	for i := range 5 {
		put(t, s, lightMessage("t", 0, body(i), lightA))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	o.Replicated = true
	s = openUnaudited(t, dirOf(s), o, "a message waits to be confirmed")
	put(t, s, newMessage("t", 0, "waits"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	loseEntries(t, dirOf(s), lightA, 3, 2)
	s = openUnaudited(t, dirOf(s), o, "a light queue is missing messages")
	p := put(t, s, lightMessage("t", 0, "new", lightA))
	s.Confirm(p.End())
	dispatched(t, s)
	if u, ok := partsOf(s).Queues.Get(lightA, 0).Read(5); !ok || u.PhysicalOffset != p.PhysicalOffset {
		t.Errorf("light queue offset 5 points to the message at %d (%v), want %d",
			u.PhysicalOffset, ok, p.PhysicalOffset)
	}
}
