package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/peer"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/workload"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func messages(t *testing.T) workload.Spec {
	sizes, err := workload.ParseSizes("100-2000")
	must(t, err)
	return workload.Spec{Seed: 1, Body: sizes}
}

type discard struct{}

func (discard) Tick(result.Tick) error       { return nil }
func (discard) Outlier(result.Outlier) error { return nil }

// Each store must run every scenario that the registry lists for it. The test starts small runs
// through run.sh, and each run verifies its own messages. A run that achieves nothing is repeated
// with a longer window, so a busy machine makes the test slower but does not fail it.
func TestStores_RunTheirScenarios(t *testing.T) {
	for name := range libraries {
		config, ok := peer.FindConfig(name)
		if !ok {
			t.Fatalf("store %s is missing from the peer registry", name)
		}
		defaults, err := config.With()
		must(t, err)
		for _, s := range scenario.All {
			options, err := defaults.Resolve(s.Name, nil)
			if err != nil {
				continue // the store does not support this scenario
			}
			t.Run(name+"/"+s.Name, func(t *testing.T) {
				job := peer.Job{Options: options, Scenario: s.Name, Workload: messages(t), MaxBytes: 4 << 20}
				for window := 50 * time.Millisecond; window < time.Minute; window *= 4 {
					job.Dir = t.TempDir()
					job.Plan = measure.Plan{Primary: s.Ops[0], Ops: s.Ops[1:], Workers: min(s.Writers, 4), Duration: window, Drain: time.Minute}
					o, _, err := peer.Run(t.Context(), job, discard{})
					must(t, err)
					if o.Done+o.Late > 0 {
						return
					}
				}
				t.Error("no operation completed")
			})
		}
	}
}

// The verification after a run must detect a fault that follows some correct records.
func TestCompare_DetectsFaults(t *testing.T) {
	for fault, c := range map[string]struct {
		cause func(*target, []byte) []byte
		want  string
	}{
		"changed byte":    {func(_ *target, body []byte) []byte { body[50]++; return body }, "differs from message"},
		"dropped message": {func(s *target, _ []byte) []byte { return s.generators[0].Next().Body }, "differs from message"},
		"lost end":        {func(s *target, body []byte) []byte { s.last.Add(1); return body }, "the log ends"},
	} {
		s := &target{plan: &plan{Schema: peer.Schema, Ops: []string{"append"}, Workers: 1, MaxBytes: 1, Workload: messages(t), library: "file", dir: t.TempDir()}}
		must(t, s.plan.resolve())
		must(t, s.create(10_000))
		must(t, s.compare())
		must(t, errors.Join(s.commit([]record{{body: c.cause(s, s.generators[0].Next().Body)}}), s.flush()))
		if err := s.compare(); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", fault, err, c.want)
		}
		must(t, s.Close())
	}
}

// A put returns only after its record is committed, and a failed commit is reported to every
// writer.
func TestSequencer_AcknowledgesOnlyCommittedPuts(t *testing.T) {
	const writers = 16
	var committed [writers]atomic.Int64
	var sizes []int
	full := errors.New("full")
	s := newSequencer(writers, func(batch []record) error {
		if sizes = append(sizes, len(batch)); len(sizes) > 200 {
			return full
		}
		time.Sleep(100 * time.Microsecond)
		for _, r := range batch {
			committed[r.body[0]].Add(1)
		}
		return nil
	})
	var all sync.WaitGroup
	for id := range writers {
		all.Go(func() {
			for n := int64(1); !errors.Is(s.put([]byte{byte(id)}), full); n++ {
				if got := committed[id].Load(); got != n {
					t.Errorf("writer %d: put %d returned with %d committed", id, n, got)
					return
				}
			}
		})
	}
	all.Wait()
	if slices.Max(sizes) == 1 {
		t.Error("no two puts shared a batch")
	}
}
