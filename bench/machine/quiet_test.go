package machine

import (
	"testing"

	"commitlab/bench/result"
)

func TestDisturbed_CountsOnlyOtherWork(t *testing.T) {
	for name, c := range map[string]struct {
		pressure Pressure
		usage    result.Usage
		want     bool
	}{
		"the lab alone": {
			Pressure{}, result.Usage{TotalCPU: 200, StoreCPU: 100, GeneratorCPU: 30, StolenCPU: 50, IdleCPU: 10}, false,
		},
		"a busy loop":     {Pressure{}, result.Usage{TotalCPU: 200, StoreCPU: 80, GeneratorCPU: 30}, true},
		"planned by flag": {Pressure{CPUHogs: 1}, result.Usage{TotalCPU: 200, StoreCPU: 80, GeneratorCPU: 30}, false},
		"no counters":     {Pressure{}, result.Usage{GeneratorCPU: 30}, false},
	} {
		if got := c.pressure.Disturbed([]result.Step{{Usage: c.usage}}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
