package report

import (
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

func TestTargets_AreEvaluatedByTheirRules(t *testing.T) {
	of := func(cell, metric string) result.CellMetric { return result.CellMetric{Cell: cell, Metric: metric} }
	const late, early, lookup = "append/catchup.response.p99", "append/steady.response.p99", "lookup.response.p50"
	// The test sets these metrics block by block.
	const cpu, memory, amplification = "steady.cpu_per_message", "steady.memory_bytes", "steady.written_per_stored"
	paired := func(metric string) result.Ratio {
		return result.Ratio{Of: of("tuned", metric), To: of("rocketmq", metric)}
	}
	notWorse := func(metric string, copies int) (all []result.Ratio) {
		r := paired(metric)
		r.Rule, r.AtMost = result.NotWorse, 1.25
		for range copies {
			all = append(all, r)
		}
		return all
	}
	noise := func(metric string) []result.Ratio {
		r := paired(metric)
		r.Again = "rocketmq.again"
		return []result.Ratio{r}
	}
	// In tuned, the catch-up p99 is about 10 ms, and 10 times the steady one. The hiccup p99 is 80 µs.
	orNoise := func(plusNs int64) []result.Ratio {
		return []result.Ratio{{Of: of("tuned", late), To: of("tuned", early), Or: of("tuned", "hiccup.p99"), PlusNs: plusNs, AtMost: 2}}
	}
	cases := []struct {
		name   string
		ratios []result.Ratio
		want   compare.TargetOutcome
	}{
		{"always zero", []result.Ratio{{Of: of("tuned", "catchup.busy_share"), Rule: result.Zero}}, compare.TargetMet},
		{"one busy put", []result.Ratio{{Of: of("tuned", "steady.busy_share"), Rule: result.Zero}}, compare.TargetMissed},
		{"small number", []result.Ratio{{Of: of("tuned", amplification), AtMost: 1.2}}, compare.TargetMet},
		{"large number", []result.Ratio{{Of: of("tuned", amplification), AtMost: 1.2}, {Of: of("tuned", amplification), AtMost: 1}}, compare.TargetMissed},
		{"second divisor is larger", orNoise(10e6), compare.TargetMet},
		{"neither divisor suffices", orNoise(1), compare.TargetMissed},
		{"first divisor is larger", []result.Ratio{{Of: of("tuned", late), To: of("tuned", early), Or: of("tuned", "hiccup.p99"), AtMost: 11}}, compare.TargetMet},
		{"within the noise", noise(late), compare.TargetMet},
		{"beyond the noise", noise(lookup), compare.TargetMissed},
		{"better or unresolved", append(notWorse(late, 50), notWorse(cpu, 50)...), compare.TargetMet},
		{"one of many is clearly worse", append(notWorse(late, 99), notWorse(lookup, 1)...), compare.TargetMissed},
		{"erratic and alone", notWorse(memory, 1), compare.TargetMissed},
		{"erratic among many", append(notWorse(late, 99), notWorse(memory, 1)...), compare.TargetInconclusive},
		{"worse in most blocks", notWorse("catchup.memory_bytes", 1), compare.TargetInconclusive},
		{"not measured", append(notWorse(late, 1), notWorse("steady.hiccup_p99", 1)...), compare.TargetInconclusive},
	}
	s := phasedStudy{end: func(config string, block int, e *result.End) {
		p := &e.Phases[0]
		p.Traffic.MemoryBytes, p.Traffic.DeviceWrittenBytes = 100, new(int64(1.1e6))
		e.Phases[1].Traffic.MemoryBytes = 100
		if config != "tuned" {
			return
		}
		if block > 3 {
			e.Phases[1].Traffic.MemoryBytes = 1000
		}
		p.Traffic.CPUNs = []int64{5e6, 2e7}[block%2]
		p.Traffic.MemoryBytes = []int64{130, 140, 500}[block%3]
		if block == 4 {
			p.BusyPuts = 1
		}
	}}
	for _, c := range cases {
		for _, r := range c.ratios {
			r.Name, r.Target = r.Of.Metric, c.name
			s.ratios = append(s.ratios, r)
		}
	}
	r := s.load(t)
	answer := written(t, r.Answer)
	for i, c := range cases {
		if got := r.Targets()[i].Outcome(); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, targetWords[got], targetWords[c.want])
		}
		hasLine(t, answer, c.name+": "+strings.ToUpper(targetWords[c.want]))
	}
	hasLine(t, answer, "zero in 8 of 9")
	hasLine(t, answer, "100 comparisons: 50 within the margin, 50 unresolved")
	hasLine(t, answer, "45 more are unresolved")
	if all := answer + r.text(false, 1000); strings.Contains(all, "NaN") {
		t.Errorf("the output contains NaN:\n%s", all)
	}
}

func TestAnswer_ReportsDiscardedBlocksInOneNote(t *testing.T) {
	dir, err := result.Open(phasedStudy{}.write(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range []int{2, 5, 7} {
		if err := dir.DropBlock(block, "too much steal"); err != nil {
			t.Fatal(err)
		}
	}
	r, err := Load(dir.Path)
	if err != nil {
		t.Fatal(err)
	}
	answer := written(t, r.Answer)
	hasLine(t, answer, "3 attempts (blocks 2, 5, 7)")
	if strings.Count(answer, "discarded") != 1 {
		t.Errorf("want one note about discarded blocks:\n%s", answer)
	}
}
