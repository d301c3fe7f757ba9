package pace_test

import (
	"fmt"
	"testing"
	"time"

	"commitlab/bench/pace"
)

func TestStages_DivideTheWindow(t *testing.T) {
	for _, c := range []struct {
		schedule string
		from, to time.Duration
		want     string
	}{
		{"200k", 0, time.Hour, ""},
		{"poisson:5k", 0, time.Hour, ""},
		{"max", 0, time.Hour, ""},
		{"step:20k,100k,300k/3s", time.Second, 10 * time.Second, "step1 1s-3s, step2 3s-6s, step3 6s-10s"},
		{"step:20k,100k,300k/3s", 3 * time.Second, 7 * time.Second, "step2 3s-6s, step3 6s-7s"},
		{"step:20k,100k,300k/3s", 6 * time.Second, 20 * time.Second, ""}, // one rate
		{"ramp:1k-9k/8s", 0, 10 * time.Second, "ramp1 0s-2s, ramp2 2s-4s, ramp3 4s-6s, ramp4 6s-8s, ramp5 8s-10s"},
		{"burst:1000/1s", time.Second, 3500 * time.Millisecond, "burst2 1s-2s, burst3 2s-3s, burst4 3s-3.5s"},
		{"burst:1000/1ms", 0, 25 * time.Millisecond, "burst1-3 0s-3ms, burst4-6 3ms-6ms, burst7-9 6ms-9ms, burst10-12 9ms-12ms, " +
			"burst13-15 12ms-15ms, burst16-18 15ms-18ms, burst19-21 18ms-21ms, burst22-24 21ms-24ms, burst25 24ms-25ms"},
	} {
		got := ""
		for i, s := range pace.Stages(parse(t, c.schedule), c.from, c.to) {
			if i > 0 {
				got += ", "
			}
			got += fmt.Sprintf("%s %v-%v", s.Name, s.From, s.To)
		}
		if got != c.want {
			t.Errorf("%s from %v to %v:\n got %s\nwant %s", c.schedule, c.from, c.to, got, c.want)
		}
	}
}
