package machine

import (
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestDisturbed_CountsOnlyOtherWork(t *testing.T) {
	explained := result.Usage{TotalCPU: 200, StoreCPU: 100, GeneratorCPU: 30, StolenCPU: 50, IdleCPU: 10}
	unexplained := result.Usage{TotalCPU: 200, StoreCPU: 80, GeneratorCPU: 30}
	for name, c := range map[string]struct {
		usage          result.Usage
		otherProcesses time.Duration
		want           bool
	}{
		"the lab alone":              {explained, 0, false},
		"a busy loop":                {unexplained, 90, true},
		"a busy loop on another CPU": {explained, 90, false},
		"wrong idle time":            {unexplained, 1, false},
		"no counters":                {result.Usage{GeneratorCPU: 30}, 90, false},
	} {
		if got := Disturbed([]result.Step{{Usage: c.usage}}, c.otherProcesses); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
