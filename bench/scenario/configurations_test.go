package scenario

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// enumerated returns the options that are one of several words, with every word.
func enumerated(t *testing.T) map[string][]string {
	all := make(map[string][]string)
	words := regexp.MustCompile(`^\w+(, \w+)+$`)
	for _, o := range EngineOptions() {
		if words.MatchString(o.Takes) {
			all[o.Name] = strings.Split(o.Takes, ", ")
		}
	}
	if len(all) < 20 {
		t.Fatalf("found only these options with words: %v", all)
	}
	delete(all, "flush") // the scenario chooses it
	return all
}

// Goal: no configuration on offer fails in a scenario on offer, and no value of an
// option fails an append. Method: each of them once, small, with everything verified.
func TestEveryConfigurationRunsInEveryScenario(t *testing.T) {
	smallOptions := func(p *Spec, s Scenario) {
		if p.Options.TransientBufferBytes > 0 {
			p.Options.TransientBufferBytes = 256 << 10
		}
		if s.Rolling {
			p.Options.CommitLogFileBytes, p.Options.FlushInterval, p.Options.DeleteFileInterval = 64<<10, time.Millisecond, time.Millisecond
			p.Options.CommitInterval = time.Millisecond
		}
	}
	for _, c := range Configs {
		for _, s := range All {
			if !s.Engine {
				continue
			}
			t.Run(c.Name+"/"+s.Name, func(t *testing.T) {
				runSmall(t, s, func(p *Spec) {
					keep := p.Options
					p.Options = Options{Options: c.Options}
					p.Options.CommitLogFileBytes, p.Options.MaxBodyBytes = keep.CommitLogFileBytes, keep.MaxBodyBytes
					p.Options.ConsumeQueueFileBytes = keep.ConsumeQueueFileBytes
					p.Options.IndexSlots, p.Options.IndexItems, p.Options.Logger = keep.IndexSlots, keep.IndexItems, keep.Logger
					smallOptions(p, s)
				})
			})
		}
	}
	s, err := Find("append")
	if err != nil {
		t.Fatal(err)
	}
	for key, words := range enumerated(t) {
		for _, word := range words {
			t.Run(key+"="+word, func(t *testing.T) {
				runSmall(t, s, func(p *Spec) {
					if err := p.Options.Set(key, word); err != nil {
						t.Fatal(err)
					}
				})
			})
		}
	}
}

func runSmall(t *testing.T, s Scenario, change func(*Spec)) {
	t.Helper()
	o, err := runFor(t, s, small(t, s, func(p *Spec) {
		if !s.Rolling {
			p.MaxBytes, p.Options.CommitLogFileBytes = 256<<10, 64<<10
		}
		change(p)
	}), 20*time.Millisecond)
	if err != nil || o.Status == result.Failed {
		t.Errorf("run ended %q, reason %q, error %v; want every operation done and verified", o.Status, o.Reason, err)
	}
}
