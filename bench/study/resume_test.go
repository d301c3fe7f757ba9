package study

import (
	"strings"
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// Regression test: a killed study could be resumed with any build of loadgen, on any machine.
func TestCheckResume_RequiresTheSameBuildAndMachine(t *testing.T) {
	same, other := result.Binary{SHA256: "a"}, result.Binary{SHA256: "b"}
	here := host.Facts{OS: "linux", Kernel: "6.12", Load1: 1}
	busy, elsewhere := here, here
	busy.Load1, elsewhere.Kernel = 9, "6.18"
	for name, c := range map[string]struct {
		runs    int
		program result.Binary
		now     host.Facts
		want    string
	}{
		"same":            {2, same, busy, ""},
		"another build":   {2, other, here, "another build of loadgen"},
		"another machine": {2, same, elsewhere, `kernel was "6.12" and is "6.18"`},
		"no run yet":      {0, other, elsewhere, ""},
		"complete":        {6, other, elsewhere, ""},
	} {
		planned := plan(t, tiny)
		planned.Program, planned.Host = &same, here
		dir, err := result.CreateStudy(t.TempDir(), planned)
		if err != nil {
			t.Fatal(err)
		}
		for _, slot := range dir.Study.Order[:c.runs] {
			if err := pretend(result.OK)(t.Context(), dir, slot); err != nil {
				t.Fatal(err)
			}
		}
		err = CheckResume(dir, c.program, c.now)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: error %v, want %q", name, err, c.want)
		}
	}
}

func TestShards_CoverTheStudyInWholeBlocks(t *testing.T) {
	const blocks = 2
	seen := map[result.Slot]bool{}
	for number := 1; number <= blocks; number++ {
		s := plan(t, tiny)
		s.Take(result.Shard{Number: number, Of: blocks})
		if n := s.OwnBlocks(); n != 1 || len(s.Order) != len(s.Cells) {
			t.Errorf("shard %d has %d blocks and %d runs, want one block with each cell", number, n, len(s.Order))
		}
		for _, slot := range s.Order {
			seen[slot] = true
		}
	}
	for _, slot := range plan(t, tiny).Order {
		if !seen[slot] {
			t.Errorf("%v is in no shard", slot)
		}
	}
}
