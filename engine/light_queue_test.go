package engine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// lightMessage names light queues.
func lightMessage(topic string, id int32, body string, light ...string) *message.Message {
	m := newMessage(topic, id, body)
	m.Properties = message.Properties("TAGS\x01T\x02" + message.PropertyLightQueues + "\x01" + strings.Join(light, ",") + "\x02")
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

// A message is in its own queue and in each light queue that it names, also after these
// queues were lost, and the next one follows there (apache/rocketmq#3666).
func TestLightQueue_HoldsMessagesOfOtherTopics(t *testing.T) {
	for dispatch, crc := range map[bool]bool{true: false, false: true} { // dispatch, when the later half is put
		t.Run(fmt.Sprintf("dispatch=%v appendCRC=%v", dispatch, crc), func(t *testing.T) {
			dir, o := t.TempDir(), small(Options{AppendCRC: crc})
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

// A message that a consumer of one light queue sends back waits under a retry topic, or
// the schedule topic, with its properties. None of its light queues gets it again
// (apache/rocketmq#6473), and no queue offset is spent on it (apache/rocketmq#8693).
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

// A delayed message comes to its light queues when it is due, once (apache/rocketmq#6779).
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

// A light queue is deleted like a topic, and keeps its messages when their own topic is
// deleted, also after the queues were lost.
func TestLightQueue_IsDeletedIndependentlyOfTopics(t *testing.T) {
	dir, o := t.TempDir(), small(Options{})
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

// RocketMQ 5.1 to 5.3 gave offsets of light queues to messages that got no unit there, and
// put the next units before their offsets (apache/rocketmq#8693). Such a queue is read as
// it is, and what it lacks follows.
func TestLightQueue_AcceptsOffsetsSkippedByRocketMQ(t *testing.T) {
	dir, o := t.TempDir(), small(Options{DisableDispatch: true})
	s := openUnaudited(t, dir, o, "its queues are made by hand")
	var entries []consumequeue.Entry
	for i := range int64(9) {
		p := put(t, s, lightMessage("topic", 0, body(int(i)), lightA))
		if i%3 == 0 {
			s.log.RaiseQueueOffset(lightA, 0, i/3+i+2) // one is skipped
		}
		entries = append(entries, consumequeue.Entry{PhysicalOffset: p.PhysicalOffset, Size: p.Size, TagsCode: int64(message.StringHash("T"))})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	content := make([]byte, o.ConsumeQueueFileBytes)
	for i, u := range entries[:7] {
		consumequeue.EncodeEntry(content[i*consumequeue.EntryBytes:], u)
	}
	queue := filepath.Join(dir, "consumequeue", lightA, "0")
	if err := errors.Join(os.MkdirAll(queue, 0o755), os.WriteFile(filepath.Join(queue, "00000000000000000000"), content, 0o644)); err != nil {
		t.Fatal(err)
	}
	o.DisableDispatch = false
	s = openStore(t, dir, o)
	put(t, s, lightMessage("topic", 0, body(9), lightA))
	dispatched(t, s)
	got := lightBodies(t, s, lightA)
	if want := []string{body(0), body(1), body(2), body(3), body(4), body(5), body(6), body(7), body(8), body(9)}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A message is in each light queue once, however often it names it.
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

// A name that cannot be that of a light queue is refused when it is put, and ignored where
// the log has it: it keeps no other message from its queue.
func TestLightQueue_RejectsInvalidNames(t *testing.T) {
	s := openStore(t, t.TempDir(), small(Options{}))
	for _, name := range []string{"topic", "%LMQ%a/b", "", "%LMQ%" + strings.Repeat("x", 251)} {
		if _, err := s.Put(lightMessage("topic", 0, "x", lightA, name)); !errors.Is(err, ErrIllegalMessage) {
			t.Errorf("put with light queue %q: %v", name, err)
		}
	}
	if _, err := s.PutBatch([]message.Message{*lightMessage("topic", 0, "x", lightA)}); !errors.Is(err, ErrIllegalMessage) {
		t.Errorf("put of a batch with a light queue: %v", err)
	}
	put(t, s, lightMessage("topic", 0, "names none"))
}

// A start by RocketMQ's rules leaves a light queue without what it has lost at its end. Goal: the
// next message has the place there that the log has given it, also if it is dispatched at once
// with one that waited to be confirmed when the store was opened.
func TestLightQueue_KeepsItsOffsetsAfterPartialRecovery(t *testing.T) {
	o := small(Options{})
	s := openUnaudited(t, scratch(t), o, "it is opened again")
	for i := range 5 {
		put(t, s, lightMessage("t", 0, body(i), lightA))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	o.Replicated, o.RecoverFrom = true, RecoverRocketMQ
	s = openUnaudited(t, string(s.dir), o, "a message waits to be confirmed")
	put(t, s, newMessage("t", 0, "waits"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	loseEntries(t, string(s.dir), lightA, 3, 2)
	s = openUnaudited(t, string(s.dir), o, "a light queue lacks messages")
	p := put(t, s, lightMessage("t", 0, "new", lightA))
	s.Confirm(p.End())
	dispatched(t, s)
	if u, ok := s.queues.Get(lightA, 0).Read(5); !ok || u.PhysicalOffset != p.PhysicalOffset {
		t.Errorf("at its place 5 is the message at %d (%v), want %d", u.PhysicalOffset, ok, p.PhysicalOffset)
	}
}
