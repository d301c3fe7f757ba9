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
	// An underscore is the longest gap that is worth reading, and an equals sign the same gap when
	// read.
	const gap = RequestCostBytes / pageBytes
	expand := strings.NewReplacer("_", strings.Repeat(".", gap), "=", strings.Repeat("#", gap)).Replace
	for block, want := range map[string]string{
		"w._wNw_.w":                             ".._###",
		"w_N_w_.w":                              "#=#=#",
		"N_N_.N":                                "#=#",
		"..N..":                                 "..#",
		strings.Repeat("w", blockPages-1) + "N": strings.Repeat("#", blockPages),
	} {
		got := planRequest(pagesOf(expand(block), 'N'), pagesOf(expand(block), 'w'))
		if got != pagesOf(expand(want), '#') {
			t.Errorf("%s: got the pages [%d, %d), want %s", block, got.first(), got.end(), want)
		}
	}
}

func TestTally_LoadsABlockOnceItsReadsHaveCostAsMuch(t *testing.T) {
	var l tally
	reads := 1
	for !l.addRead(0, 1, 64<<20) {
		reads++
	}
	if want := (RequestCostBytes+BlockBytes)/(RequestCostBytes+pageBytes) + 1; reads != want {
		t.Errorf("loaded after %d reads, want %d", reads, want)
	}
}

func TestTally_IgnoresRandomReadsOfALargeLog(t *testing.T) {
	var l tally
	random := rand.New(rand.NewPCG(1, 2))
	for read := range 100_000 {
		if l.addRead(random.Int64N(1<<30/BlockBytes)*BlockBytes, 1, 32<<20) {
			t.Fatalf("read %d loads its block", read)
		}
	}
}
