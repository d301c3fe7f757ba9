package torture

import "testing"

// In 60 rounds, every large option set meets every ending. Sessions end before the first log file
// is extended, after that, and in the second file, and some follow a long pause.
func TestPlanLargeRound_CoversAllCombinations(t *testing.T) {
	const averageBodyBytes = 60 << 10
	pairs, parts, longPauses := make(map[[2]string]bool), make(map[int]bool), 0
	for n := 1; n <= 60; n++ {
		r := planLargeRound(1, n)
		s := r.Sessions[0]
		pairs[[2]string{r.OptionSet, string(s.Ending)}] = true
		parts[s.AcksBeforeCrash*averageBodyBytes/(largeFileBytes/2)] = true
		if s.LongPauseAtAcks > 0 {
			longPauses++
		}
	}
	if want := len(largeSets) * len(endings); len(pairs) != want || len(parts) != 3 || longPauses == 0 {
		t.Errorf("got %d combinations, %d parts of the log and %d long pauses, want %d, 3 and some",
			len(pairs), len(parts), longPauses, want)
	}
}

func TestPlanLargeRound_AimsItsKillAtABulkLoad(t *testing.T) {
	const number = 5
	r := planLargeRound(1, number)
	if s := r.Sessions[0]; r.OptionSet != bulkSet || !s.killsInBatch() || s.PauseUs > 0 {
		t.Fatalf("got the round %+v, want a bulk load without pauses that is killed in a batch", r)
	}
	c := &content{seed: 1, large: true}
	for sequence := range uint64(100) {
		if m := c.message(messageID{workerOf(number, 0, 0), sequence}); len(m.Body) < minBulkBodyBytes {
			t.Fatalf("message %d has %d bytes, too few for a bulk load", sequence, len(m.Body))
		}
	}
}
