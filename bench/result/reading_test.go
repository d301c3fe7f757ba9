package result

import (
	"testing"
	"time"
)

// The fixture was measured by version 0.8, with one group that read 1 KiB messages at 3 MB/s for 2 s.
func TestRead_DerivesTheReadingOfAnEarlierVersion(t *testing.T) {
	r, err := Read("../../cmd/report/testdata/releases/0.8")
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range r.Runs {
		step := run.Steps[0]
		got, replies := step.Reading, step.Latency[ReadService]
		least, most := replies.P50*time.Duration(replies.Count/2), replies.Max*time.Duration(replies.Count)
		if !got.TimedByReply || got.Messages < 5000 || got.Messages > 6000 || got.Service < least || got.Service > most {
			t.Errorf("%s: got %+v from the replies %+v", run.Config, got, replies)
		}
	}
}
