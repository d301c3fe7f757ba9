package recovery

import (
	"fmt"
	"strings"
	"testing"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// logOf returns the spans of a log whose records have 10 bytes each and are written as
// topic/queue:offset.
func logOf(t *testing.T, records string) map[commitlog.QueueKey]commitlog.Span {
	spans := make(map[commitlog.QueueKey]commitlog.Span)
	for i, record := range strings.Fields(records) {
		topic, rest, _ := strings.Cut(record, "/")
		key, offset, at := commitlog.QueueKey{Topic: topic}, int64(0), int64(i)*10
		if _, err := fmt.Sscanf(rest, "%d:%d", &key.ID, &offset); err != nil {
			t.Fatal(err)
		}
		span := commitlog.Span{From: at, To: at + 10, NextQueueOffset: offset + 1, StartsAtZero: offset == 0}
		spans[key] = spans[key].MergeLater(span)
	}
	return spans
}

func TestFindDeletions(t *testing.T) {
	type queues = map[commitlog.QueueKey]commitlog.Range
	t0 := commitlog.QueueKey{Topic: "t"}
	t1 := commitlog.QueueKey{Topic: "t", ID: 1}
	other := commitlog.QueueKey{Topic: "o"}
	covers := func(from, to int64) commitlog.Range { return commitlog.Range{From: from, To: to} }
	rocketMQ := storedir.Checkpoint{CommitLogMs: 1}
	own := storedir.Checkpoint{CommitLogMs: 1, Positions: storedir.Positions{Known: true}}
	onlyOther := map[string]bool{"o": true}
	for _, c := range []struct {
		name, log string
		e         Evidence
		want      string // topic/queue<offset
	}{
		{"restart", "t/0:40 t/0:41 t/0:0", Evidence{Checkpoint: own}, "t/0<20"},
		{"two restarts", "t/0:0 t/0:0 t/0:1 t/0:0", Evidence{}, "t/0<30"},
		{
			name: "restart after a stale queue",
			log:  "t/0:0 t/0:1 t/0:0",
			e:    Evidence{EntryRanges: queues{t0: covers(0, 20)}},
			want: "t/0<20",
		},
		{"corrupt queue offset", "t/0:0 t/0:1 t/0:0", Evidence{EntryRanges: queues{t0: covers(0, 30)}}, ""},
		{"offset repeated after a crash", "t/0:0 t/0:1 t/0:1", Evidence{}, ""},
		{
			name: "restart after a recorded deletion",
			log:  "t/1:0 t/0:0 t/1:1 t/0:0",
			e:    Evidence{RecordedDeletions: storedir.DeletedTopics{"t": {Before: 20}}},
			want: "",
		},

		{"fewer queues", "t/1:0 t/0:0 t/1:1 t/0:0", Evidence{}, "t/0<20 t/1<30"},
		{"a queue that may be of the new topic", "t/0:0 t/1:0 t/0:0", Evidence{}, "t/0<10"},
		{
			name: "the same, removed",
			log:  "t/0:0 t/1:0 t/0:0",
			e:    Evidence{CleanShutdown: true, Checkpoint: rocketMQ},
			want: "t/0<10 t/1<20",
		},
		{"an idle queue with entries", "t/1:0 t/0:0 t/0:0", Evidence{EntryRanges: queues{t1: covers(0, 10)}}, "t/0<20"},
		{"a queue that continues", "t/2:0 t/1:0 t/0:0 t/0:0 t/1:1", Evidence{}, "t/0<30"},

		{
			name: "removed",
			log:  "t/0:0 o/0:0",
			e:    Evidence{CleanShutdown: true, Checkpoint: rocketMQ, EntryRanges: queues{other: covers(10, 20)}},
			want: "t/0<10",
		},
		{
			name: "lost by this engine",
			log:  "t/0:0 o/0:0",
			e: Evidence{
				CleanShutdown: true,
				Checkpoint:    own,
				EntryRanges:   queues{other: covers(10, 20)},
				BrokerTopics:  onlyOther,
			},
			want: "",
		},
		{
			name: "lost with the checkpoint",
			log:  "t/0:0 o/0:0",
			e:    Evidence{CleanShutdown: true, EntryRanges: queues{other: covers(10, 20)}, BrokerTopics: onlyOther},
			want: "",
		},
		{
			name: "lost in a crash",
			log:  "t/0:0 o/0:0",
			e:    Evidence{Checkpoint: rocketMQ, EntryRanges: queues{other: covers(10, 20)}},
			want: "",
		},
		{
			name: "lost files",
			log:  "t/0:0 o/0:0",
			e: Evidence{
				CleanShutdown: true,
				Checkpoint:    rocketMQ,
				EntryRanges:   queues{t0: {}, other: covers(10, 20)},
			},
			want: "",
		},
		{"all lost", "t/0:0 o/0:0", Evidence{CleanShutdown: true, Checkpoint: rocketMQ}, ""},
		{
			name: "system topic",
			log:  "SCHEDULE_TOPIC_XXXX/0:0 o/0:0",
			e:    Evidence{CleanShutdown: true, Checkpoint: rocketMQ, EntryRanges: queues{other: covers(10, 20)}},
			want: "",
		},

		{"unlisted", "t/0:0 o/0:0", Evidence{Checkpoint: rocketMQ, BrokerTopics: onlyOther}, "t/0<10"},
		{
			name: "unlisted, partly dispatched again",
			log:  "t/0:0 t/0:1",
			e:    Evidence{Checkpoint: rocketMQ, BrokerTopics: onlyOther, EntryRanges: queues{t0: covers(10, 20)}},
			want: "t/0<10",
		},
		{
			name: "unlisted, with all entries",
			log:  "t/0:0 t/0:1",
			e:    Evidence{Checkpoint: rocketMQ, BrokerTopics: onlyOther, EntryRanges: queues{t0: covers(0, 20)}},
			want: "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.e.RecordSpans = logOf(t, c.log)
			found, all := FindDeletions(c.e)
			var got []string
			for _, d := range found {
				got = append(got, fmt.Sprintf("%s/%d<%d", d.Topic, d.ID, d.Before))
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %q", got, c.want)
			}
			c.e.RecordedDeletions = all
			if again, _ := FindDeletions(c.e); len(again) > 0 {
				t.Errorf("found again after they were recorded: %v", again)
			}
		})
	}
}
