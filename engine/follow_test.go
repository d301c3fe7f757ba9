package engine

import (
	"context"
	"errors"
	"testing"
)

func TestFollow_YieldsEveryMessageOnceAndInOrder(t *testing.T) {
	const from, total = 7, 300
	s := openStore(t, scratch(t), small(Options{}))
	followed := make(chan []StoredMessage)
	go func() { // starts before the queue exists
		var all []StoredMessage
		for m, err := range s.Follow(t.Context(), "t", 0, from) {
			if err != nil {
				t.Error(err)
			}
			if all = append(all, m); len(all) == total-from {
				break
			}
		}
		followed <- all
	}()
	for i := range total {
		put(t, s, newMessage("t", 0, text(body(i), 300)))
	}
	all := <-followed
	if err := s.Close(); err != nil { // the messages outlive the store
		t.Fatal(err)
	}
	for i, m := range all {
		if m.QueueOffset != int64(from+i) || string(m.Body) != text(body(from+i), 300) {
			t.Fatalf("message %d: queue offset %d, body %q", from+i, m.QueueOffset, m.Body)
		}
	}
}

func TestFollow_SkipsDeletedMessages(t *testing.T) {
	s, _ := storeForRetention(t, Options{}, 4)
	put(t, s, newMessage("t", 0, "last")) // so that the queue is not empty
	dispatched(t, s)
	pass(t, s, at(4, 4))
	first, _ := s.QueueBounds("t", 0)
	for m, err := range s.Follow(t.Context(), "t", 0, 0) {
		if err != nil || first == 0 || m.QueueOffset != first {
			t.Errorf("got queue offset %d, %v; the queue starts at %d", m.QueueOffset, err, first)
		}
		break
	}
}

func TestFollow_EndsWithOneError(t *testing.T) {
	const backlog = 100
	for _, want := range []error{context.Canceled, ErrClosing} {
		s := openStore(t, scratch(t), small(Options{}))
		for i := range backlog {
			put(t, s, newMessage("t", 0, body(i)))
		}
		dispatched(t, s)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var results []error
		for _, err := range s.Follow(ctx, "t", 0, 0) {
			if results = append(results, err); want == ErrClosing {
				s.Close()
			} else {
				cancel()
			}
		}
		n := len(results)
		if n > backlog || !errors.Is(results[n-1], want) || errors.Join(results[:n-1]...) != nil {
			t.Errorf("got %v, want part of the backlog and then %v", results, want)
		}
	}
}
