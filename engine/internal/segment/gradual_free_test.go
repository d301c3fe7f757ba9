package segment

import (
	"testing"
	"time"
)

func TestPacing_FollowsTheCostAndTheLeastRate(t *testing.T) {
	for _, cost := range []time.Duration{0, time.Microsecond, time.Millisecond, time.Second} {
		last := pauseAfter(minPieceBytes, cost, 0)
		if last != maxPauseFactor*cost {
			t.Errorf("cost %v: the pause is %v without urgency", cost, last)
		}
		for rate := 1e3; rate < 1e13; rate *= 1.1 {
			piece := pieceBytes(1<<30, minPieceBytes, rate)
			pause := pauseAfter(piece, cost, rate)
			tooSlow := pause > 0 && float64(piece)/(cost+pause).Seconds() < 0.999*rate
			if pause > last+time.Microsecond || tooSlow {
				t.Fatalf("cost %v, rate %g: the pause after %d bytes is %v, and was %v", cost, rate, piece, pause, last)
			}
			last = pause
		}
	}
}

func TestPacing_GrowsThePiecesOnlyWhileTheyAreCheap(t *testing.T) {
	piece := int64(minPieceBytes)
	for range 10 {
		piece = usualPieceAfter(piece, cheapPieceTime/2)
	}
	if piece != maxBytesFreedAtOnce {
		t.Errorf("after cheap pieces, got %d bytes, want %d", piece, maxBytesFreedAtOnce)
	}
	if piece = usualPieceAfter(piece, cheapPieceTime); piece != minPieceBytes {
		t.Errorf("after a costly piece, got %d bytes, want %d", piece, minPieceBytes)
	}
}
