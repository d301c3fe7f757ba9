package scenario

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/fsutil/dirtest"
)

// A releasedMessage is a line of expect.jsonl; see testdata/releases/write.go.
type releasedMessage struct {
	Topic            string
	Queue            int32
	Offset           int64
	Key, Body        string
	NextFor          string
	Delayed, Deleted bool
}

func TestOpen_ReadsTheStoresOfEveryRelease(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(archives, "releases", "*.tar.gz"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("got the archives %v, %v", paths, err)
	}
	o := ignoringDiskUsage(Options{DelayLevels: "1s 5s", FileReserved: 300_000 * time.Hour, MaxMappedQueues: 2})
	o.Logger = new(warnings).logger()
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".tar.gz"), func(t *testing.T) {
			t.Parallel()
			dir, expect := dirtest.UnpackStore(t, path)
			var sent []releasedMessage
			for line := range bytes.Lines(expect) {
				var m releasedMessage
				noErrors(t, json.Unmarshal(line, &m))
				sent = append(sent, m)
			}

			for _, then := range []string{"open again", "repair", "end"} {
				s := openUnaudited(t, dir, o, "package audit verifies it below")
				wantReleasedMessages(t, s, sent)
				noErrors(t, s.Close())
				verified(t, s)
				if then == "repair" {
					_, err := Repair(t.Context(), dir, o)
					noErrors(t, err)
				}
			}
		})
	}
}

// wantReleasedMessages checks that s has exactly the messages that were sent and not deleted, in
// their queues and under their keys, and that its consumers have kept their positions.
func wantReleasedMessages(t *testing.T, s *Store, sent []releasedMessage) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	noErrors(t, s.Wait(ctx, "later", 0, 1)) // the delayed message that was still waiting
	settled(t, s)

	bodies := make(map[queue][]string)
	for _, m := range sent {
		q := queue{m.Topic, m.Queue}
		if m.Deleted {
			bodies[q] = slices.Clip(bodies[q]) // only adds the queue
			continue
		}
		bodies[q] = append(bodies[q], m.Body)
		if m.NextFor != "" {
			next, known := s.Position(Consumer{Name: m.NextFor, Topic: m.Topic, QueueID: m.Queue})
			if !known || next != m.Offset {
				t.Errorf("consumer %s: got the position %d (known: %t), want %d", m.NextFor, next, known, m.Offset)
			}
		}

		var found QueryResult
		noErrors(t, s.Query(&found, Query{Topic: m.Topic, Key: m.Key, Limit: 10}))
		if len(found.Messages) != 1 || string(found.Messages[0].Body) != m.Body {
			t.Errorf("key %s: got %d messages, want the one that was sent", m.Key, len(found.Messages))
		} else if got := found.Messages[0].QueueOffset; !m.Delayed && got != m.Offset {
			t.Errorf("key %s: got the queue offset %d, want %d", m.Key, got, m.Offset)
		}
		found.Release()
	}

	for q, want := range bodies {
		var got []string
		for offset, end := s.QueueBounds(q.topic, q.id); offset < end; offset++ {
			r, err := tryGet(s, q.topic, q.id, offset, 1, nil)
			noErrors(t, err)
			for _, m := range r.Messages {
				got = append(got, string(m.Body))
			}
			r.Release()
		}
		if !slices.Equal(got, want) {
			t.Errorf("queue %v: got %q, want %q", q, got, want)
		}
	}
}
