package scenario

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
)

func wantNoPosition(t *testing.T, s *Store, c Consumer) {
	t.Helper()
	if next, known := s.Position(c); known {
		t.Fatalf("consumer %s of topic %s has the position %d", c.Name, c.Topic, next)
	}
}

// redpanda-data/redpanda#620: the offsets of a deleted topic stayed for ever.
func TestDeleteTopic_RemovesItsPositions(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	putMany(t, s, "t", 10)
	putMany(t, s, "kept", 10)
	removed := []Consumer{billing, {Name: "done", Topic: "t"}, {Name: "early", Topic: "t", QueueID: 5}}
	kept := Consumer{Name: "billing", Topic: "kept"}
	noErrors(t, s.SetPosition(removed[0], 4), s.SetPosition(removed[1], 10), s.SetPosition(removed[2], 0), s.SetPosition(kept, 4))
	before := positionsFile(t, s)
	noErrors(t, s.DeleteTopic("t"))
	wantSaved(t, s, 4)

	interrupted := kill(t, s) // by a crash after the topic was deleted, and before its positions were
	noErrors(t, os.WriteFile(storedir.Layout(interrupted).ConsumersPath(), []byte(before), 0o600))
	for _, s := range []*Store{s, openStore(t, kill(t, s), o), openStore(t, interrupted, o)} {
		for _, c := range removed {
			wantNoPosition(t, s, c)
		}
		wantPosition(t, s, kept, 4)
		putMany(t, s, "t", 3)
		wantConsumed(t, s, billing, 10, 13)
	}
}

func TestDeleteTopic_KeepsPositionsThatAreMadeLater(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	putMany(t, s, "t", 10)
	noErrors(t, s.SetPosition(billing, 10), s.DeleteTopic("t"), s.SetPosition(billing, 10))
	wantPosition(t, openStore(t, kill(t, s), o), billing, 10)
}

func TestDeleteTopic_KeepsItsMessagesFromARunningConsumer(t *testing.T) {
	for _, later := range []int64{0, 3} { // messages that are put after the deletion
		synctest.Test(t, func(t *testing.T) {
			s := openStore(t, scratch(t), small(Options{}))
			putMany(t, s, "t", 20)
			var got []int64
			stop := runConsumer(t, s, billing, func(m *StoredMessage) error {
				got = append(got, m.QueueOffset)
				if m.QueueOffset == 4 {
					return s.DeleteTopic("t")
				}
				return nil
			})
			time.Sleep(2 * time.Second)
			wantNoPosition(t, s, billing)
			putMany(t, s, "t", int(later))
			synctest.Wait()
			if err := stop(); !slices.Equal(got, append(span(0, 5), span(20, 20+later)...)) {
				t.Fatalf("handled %v, with error %v", got, err)
			}
			if later > 0 {
				wantSaved(t, s, 20+later)
			} else if saved := savedPositions(t, s); len(saved) > 0 {
				t.Errorf("saved %+v", saved)
			}
		})
	}
}

func TestDeleteTopic_LeavesNoPositionOfAWaitingConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{}))
		putMany(t, s, "t", 20)
		stop := runConsumer(t, s, billing, putResult(s))
		synctest.Wait()
		noErrors(t, s.DeleteTopic("t"))
		synctest.Wait()
		_ = stop()
		wantNoPosition(t, s, billing)
	})
}

// Without a position, the consumer would not be told if that message expired.
func TestDeleteTopic_LeavesAConsumerAtTheFirstNewMessageIfThatFails(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 20)
	err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
		if m.QueueOffset > 0 {
			return errHandler
		}
		noErrors(t, s.DeleteTopic("t"))
		putMany(t, s, "t", 1)
		return nil
	})
	if !errors.Is(err, errHandler) {
		t.Fatal(err)
	}
	wantSaved(t, s, 20)
}

// A handler may wait for hours, and a crash in that time must not make the consumer a new one.
func TestDeleteTopic_LeavesAConsumerAtTheFirstNewMessageWhileThatIsHandled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{}))
		putMany(t, s, "t", 20)
		proceed := make(chan struct{})
		defer close(proceed)
		runConsumer(t, s, billing, func(m *StoredMessage) error {
			if m.QueueOffset == 20 {
				<-proceed
			}
			return nil
		})
		synctest.Wait()
		noErrors(t, s.DeleteTopic("t"))
		putMany(t, s, "t", 50)
		dispatched(t, s)
		synctest.Wait()
		want := []ConsumerStatus{{Consumer: billing, Next: 20, Lag: 50}}
		if got := s.Consumers(); !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		wantSaved(t, s, 20)
	})
}

// A message that the consumer had already picked when DeleteTopic returned may still reach the handler.
func TestDeleteTopic_RacesWithAConsumerWithoutHidingANewMessage(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	var deletedBelow, last atomic.Int64
	var lateFor int64
	stop := runConsumer(t, s, billing, func(m *StoredMessage) error {
		if end := deletedBelow.Load(); m.QueueOffset < end {
			if lateFor == end {
				t.Errorf("message %d is the second to reach the handler after the deletion up to %d", m.QueueOffset, end)
			}
			lateFor = end
		}
		if m.QueueOffset > last.Load()+1 && m.QueueOffset%30 != 0 {
			t.Errorf("message %d follows %d", m.QueueOffset, last.Load())
		}
		last.Store(m.QueueOffset)
		time.Sleep(20 * time.Microsecond)
		return nil
	})
	for range 40 {
		putMany(t, s, "t", 30)
		noErrors(t, s.DeleteTopic("t"))
		deletedBelow.Add(30)
	}
	putMany(t, s, "t", 30)
	eventually(t, "the last message is handled", func() bool { return last.Load() == deletedBelow.Load()+29 })
	if err := stop(); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	wantSaved(t, s, deletedBelow.Load()+30)
}
