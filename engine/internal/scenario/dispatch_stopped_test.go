package scenario

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// A record is overwritten before it is dispatched. Every call that depends on dispatch reports the
// failure, and the way out that the error names brings back the other messages.
func TestDispatch_ReportsThatItHasStopped(t *testing.T) {
	t.Parallel()
	for name, header := range map[string][]byte{
		"zeros":     make([]byte, 8),
		"huge size": bytes.Repeat([]byte{0x7f}, 8),
		"padding":   binary.BigEndian.AppendUint32([]byte{0, 0, 0, 100}, uint32(message.MagicBlank)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			u := &oldStore{dir: scratch(t), o: small(Options{Replicated: true})}
			s := u.open(t)
			put(t, s, newMessage("t", 0, "before"))
			corrupt := put(t, s, newMessage("t", 0, "corrupt"))
			later := put(t, s, keyedMessage("t", "", "key", "later"))
			put(t, s, newMessage("other", 0, "unconfirmed"))
			u.overwriteLog(t, corrupt.PhysicalOffset, header)

			waited := make(chan error, 1)
			go func() { waited <- s.Wait(ctx, "idle", 0, 0) }()
			eventually(t, "the reader waits", func() bool {
				readers, _ := partsOf(s).Waiters.Len()
				return readers > 0
			})
			if err := s.Confirm(later.End()); err != nil {
				t.Fatal(err)
			}

			errs := map[string]error{"an earlier Wait": <-waited}
			errs["Wait"] = s.Wait(ctx, "t", 0, later.QueueOffset)
			var followed []string
			for m, err := range s.Follow(ctx, "t", 0, 0) {
				followed = append(followed, string(m.Body))
				errs["Follow"] = err
			}
			if !slices.Equal(followed, []string{"before", ""}) {
				t.Errorf("Follow yields %q, want the first message and one error", followed)
			}
			_, errs["Get"] = tryGet(s, "t", 0, later.QueueOffset, 1, nil)
			_, errs["Query"] = countKey(s, "key")
			_, errs["OffsetByTime"] = s.OffsetByTime("t", 0, math.MaxInt64, Lower)
			_, errs["Put"] = s.Put(newMessage("t", 0, "rejected"))
			_, errs["PutBatch"] = s.PutBatch([]message.Message{*newMessage("t", 0, "rejected")})
			errs["Flush"] = s.Flush()
			if failures := s.Snapshot().Failures; failures["dispatch"] == "" {
				t.Errorf("the failures are %v, want one of dispatch", failures)
			}
			errs["Close"] = s.Close()
			for call, err := range errs {
				if !errors.Is(err, ErrDispatchStopped) {
					t.Errorf("%s: %v, want ErrDispatchStopped", call, err)
				}
			}

			u.o.OnCorruption = CorruptionSkip
			s = u.open(t)
			if got := bodies(t, s, "t", 0); !slices.Equal(got, []string{"before", "later"}) {
				t.Errorf("after skipping the record, the queue has %q", got)
			}
			put(t, s, newMessage("t", 0, "accepted"))
		})
	}
}

func TestDispatch_ContinuesWhenTheRecordIsReadableAgain(t *testing.T) {
	t.Parallel()
	u := &oldStore{dir: scratch(t), o: small(Options{Replicated: true})}
	s := u.open(t)
	first := put(t, s, newMessage("t", 0, "first"))
	u.overwriteLog(t, first.PhysicalOffset, make([]byte, 4))
	if err := s.Confirm(first.End()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "dispatch stops", func() bool { return s.Snapshot().Failures != nil })
	u.overwriteLog(t, first.PhysicalOffset, binary.BigEndian.AppendUint32(nil, uint32(first.Size)))
	eventually(t, "dispatch continues", func() bool { return s.Snapshot().Failures == nil })
	awaitQueueEnd(t, s, "t", 1)
	put(t, s, newMessage("t", 0, "accepted"))
}
