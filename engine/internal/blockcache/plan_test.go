package blockcache

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// pagesOf returns the positions of a character in a picture of a block.
func pagesOf(picture string, mark rune) (s pageSet) {
	for page, r := range picture {
		if r == mark {
			s |= 1 << page
		}
	}
	return s
}

func TestPlanRequest_ReadsGapsThatCostLessThanARequest(t *testing.T) {
	for _, c := range []struct {
		gap         int64 // pages that cost as much as a request
		block, want string
	}{
		{0, "w.wNw.w", "..###.."},
		{1, "w..w.N.w..w", "...#####..."},
		{2, "w..w.N.w..w", "###########"},
		{2, "N..N...N", "####...."},
		{64, "..N..", "..#.."},
		{62, "w" + strings.Repeat(".", 62) + "N", strings.Repeat("#", 64)},
		{61, "N" + strings.Repeat(".", 62) + "w", "#"},
	} {
		if got := planRequest(pagesOf(c.block, 'N'), pagesOf(c.block, 'w'), c.gap*pageBytes); got != pagesOf(c.want, '#') {
			t.Errorf("%s with gaps up to %d: got the pages [%d, %d), want %s", c.block, c.gap, got.first(), got.end(), c.want)
		}
	}
}

func TestTally_LoadsABlockOnceItsReadsHaveCostAsMuch(t *testing.T) {
	for requestBytes, want := range map[int64]int{16 << 10: 14, 44 << 10: 7, 1 << 20: 2} {
		var l tally
		reads := 1
		for !l.charge(0, 1, true, requestBytes, 64<<20) {
			reads++
		}
		if reads != want {
			t.Errorf("a request costs %d bytes: loaded after %d reads, want %d", requestBytes, reads, want)
		}
	}
}

func TestTally_IgnoresRandomReadsOfALargeLog(t *testing.T) {
	var l tally
	random := rand.New(rand.NewPCG(1, 2))
	for read := range 100_000 {
		if l.charge(random.Int64N(1<<30/BlockBytes)*BlockBytes, 1, true, 44<<10, 32<<20) {
			t.Fatalf("read %d loads its block", read)
		}
	}
}
