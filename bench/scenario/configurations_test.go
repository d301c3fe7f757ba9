package scenario

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// enumerated returns the allowed values of every option that is an enumeration or a switch.
func enumerated(t *testing.T) map[string][]string {
	all := make(map[string][]string)
	words := regexp.MustCompile(`^\w+(, \w+)+$`)
	for _, o := range EngineOptions() {
		if words.MatchString(o.Takes) {
			all[o.Name] = strings.Split(o.Takes, ", ")
		}
	}
	if len(all) < 20 {
		t.Fatalf("found too few options with enumerated values: %v", all)
	}
	delete(all, "flush") // the scenario sets the flush mode
	return all
}

// Every named configuration passes a small verified run of every scenario, and every value of an
// enumerated option passes one of append.
func TestConfigs_RunInEveryScenario(t *testing.T) {
	for _, c := range Configs {
		for _, s := range All[len(whole):] {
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
					p.Options.TransientBufferBytes = min(p.Options.TransientBufferBytes, 256<<10)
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
		p.MaxBytes, p.Options.CommitLogFileBytes = 256<<10, 64<<10
		change(p)
	}), 20*time.Millisecond)
	if err != nil || o.Status == result.Failed {
		t.Errorf("run ended %q, reason %q, error %v; want every operation done and verified", o.Status, o.Reason, err)
	}
}
