package compare

import (
	"errors"
	"testing"
	"time"

	"commitlab/bench/result"
)

// reading returns a step that has read 32,000 messages, in replies that each took the same time.
func reading(replies int64, each time.Duration, timedByReply bool) []result.Step {
	return working(func(s *result.Step) {
		total := time.Duration(replies) * each
		s.Reading = result.Reading{Messages: 32_000, Service: total, Response: total, TimedByReply: timedByReply}
		if !timedByReply {
			replies, each = 1000, total/1000
		}
		s.Latency[result.ReadService] = result.Summary{Count: replies, P50: each, P99: each}
	})
}

func TestReads_AreComparedForTheSameMessages(t *testing.T) {
	for name, c := range map[string]struct {
		replies int64
		each    time.Duration
		want    Verdict
		gate    error
	}{
		"equal replies, slower":           {4000, 3 * ms, Worse, ErrWorse},
		"4× the size, 2× the time":        {1000, 2 * ms, Better, nil},
		"4× the size, 4× the time":        {1000, 4 * ms, Same, nil},
		"4× the size, 9× the time":        {1000, 9 * ms, Worse, ErrWorse},
		"half the size, in 90 % the time": {8000, 9 * ms / 10, Worse, ErrWorse},
	} {
		for _, timedByReply := range []bool{false, true} {
			table := analyze(t, repeated(9, reading(4000, ms, timedByReply), reading(c.replies, c.each, false)), "")
			if timedByReply {
				c.want, c.gate = NotCompared, nil
			}
			got := table.Comparison.Row(ReadTime).Cells[1].Verdict
			if err := (Gate{50}).CheckStudy([]*Table{table}).Err(); got != c.want || !errors.Is(err, c.gate) {
				t.Errorf("%s: got %s and %v, want %s and %v", name, got, err, c.want, c.gate)
			}
			if hasTail := table.Comparison.Row(result.ReadService).Cells != nil; hasTail == timedByReply {
				t.Errorf("%s: percentiles compared: %t, times of single replies: %t", name, hasTail, timedByReply)
			}
		}
	}
}

func TestReads_HaveARowOnlyIfAllSidesRecordedThem(t *testing.T) {
	earlierVersion := working(func(*result.Step) {})
	table := analyze(t, repeated(9, earlierVersion, reading(1000, ms, false)), "")
	if err := (Gate{50}).CheckStudy([]*Table{table}).Err(); err != nil {
		t.Errorf("against a result without reads, the gate returned %v", err)
	}
}
