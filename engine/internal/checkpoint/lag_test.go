package checkpoint

import "testing"

func TestLag_MaxLogEndFollowsTheSavedCheckpoint(t *testing.T) {
	const start, distance = 1000, 100
	var lag Lag
	lag.Start(start)
	lag.bytesPerSync.Store(distance)
	lag.syncedOffset.Store(5 * start) // a sync counts only once a checkpoint has recorded it
	for maxBacklog, want := range map[int64]int64{
		distance / 2: start + MaxLagDistances*distance,
		distance * 2: start + MaxLagDistances*distance*2,
	} {
		if got := lag.MaxLogEnd(maxBacklog); got != want {
			t.Errorf("MaxLogEnd(%d) = %d, want %d", maxBacklog, got, want)
		}
	}
}
