package handover

import (
	"fmt"
	"strings"
	"testing"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
)

// logOf returns the spans of a log whose records have 10 bytes each and are written as
// topic/queue:offset.
func logOf(t *testing.T, records string) map[queuemap.Key]logscan.Span {
	spans := make(map[queuemap.Key]logscan.Span)
	for i, record := range strings.Fields(records) {
		topic, rest, _ := strings.Cut(record, "/")
		key, offset, at := queuemap.Key{Topic: topic}, int64(0), int64(i)*10
		if _, err := fmt.Sscanf(rest, "%d:%d", &key.ID, &offset); err != nil {
			t.Fatal(err)
		}
		span := logscan.Span{From: at, To: at + 10, NextQueueOffset: offset + 1, StartsAtZero: offset == 0}
		spans[key] = spans[key].MergeLater(span)
	}
	return spans
}

func TestFindDeletions(t *testing.T) {
	for _, c := range []struct {
		name, log string
		entries   commitlog.Range // of queue t/0
		recorded  storedir.DeletedTopics
		want      string // topic/queue<offset
	}{
		{name: "restart", log: "t/0:40 t/0:41 t/0:0", want: "t/0<20"},
		{name: "two restarts", log: "t/0:0 t/0:0 t/0:1 t/0:0", want: "t/0<30"},
		{name: "restart of two queues", log: "t/1:0 t/0:0 t/1:0 t/0:0", want: "t/0<20 t/1<10"},
		{name: "restart of one queue of two", log: "t/1:0 t/0:0 t/1:1 t/0:0", want: "t/0<20"},
		{name: "restart after a stale queue", log: "t/0:0 t/0:1 t/0:0", entries: commitlog.Range{To: 20}, want: "t/0<20"},
		{name: "corrupt queue offset", log: "t/0:0 t/0:1 t/0:0", entries: commitlog.Range{To: 30}},
		{name: "offset repeated after a crash", log: "t/0:0 t/0:1 t/0:1"},
		{
			name:     "restart after a recorded deletion",
			log:      "t/1:0 t/0:0 t/1:1 t/0:0",
			recorded: storedir.DeletedTopics{"t": {Before: 20}},
		},
		{name: "missing queue", log: "t/0:0 missing/0:0", entries: commitlog.Range{To: 10}},
		{name: "system topic", log: "SCHEDULE_TOPIC_XXXX/0:0 SCHEDULE_TOPIC_XXXX/0:0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			spans := logOf(t, c.log)
			entries := map[queuemap.Key]commitlog.Range{{Topic: "t"}: c.entries}
			found, all := FindDeletions(spans, entries, c.recorded)
			var got []string
			for _, d := range found {
				got = append(got, fmt.Sprintf("%s/%d<%d", d.Topic, d.ID, d.Before))
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %q", got, c.want)
			}
			if again, _ := FindDeletions(spans, entries, all); len(again) > 0 {
				t.Errorf("found again after they were recorded: %v", again)
			}
		})
	}
}
