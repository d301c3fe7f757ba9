package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// sweepPlan returns the plan of a study file that has the workload quick.
func sweepPlan(fields string, volume host.Volume) (result.Study, error) {
	s, err := parse([]byte("{name: sweep, workload: quick, "+fields+"}"), ".")
	if err != nil {
		return result.Study{}, err
	}
	return s.plan(host.Facts{Dir: volume, AvailableBytes: 8 << 30}, Options{})
}

func sweepRunner(t *testing.T, fields string) *runner {
	t.Helper()
	plan, err := sweepPlan(fields, host.Volume{})
	r := &runner{plan: plan}
	if err == nil {
		err = r.decodeStores()
	}
	if err == nil {
		err = r.chooseSteps(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestSweep_GivesEveryStoreEachValueInEachBlock(t *testing.T) {
	r := sweepRunner(t, `rate: 8MiB/s, vary: {size: [16KiB, 128, 1KiB]}, pressure: cpu-hog=1,
  configs: [{name: tuned}, {name: durable, base: tuned, workload: {sync: true}}]`)
	for i, size := range []float64{128, 1 << 10, 16 << 10} {
		d := r.plan.Disks[i]
		if d.Varied.Number != size || d.Steps[0].Offered != (8<<20)/size {
			t.Errorf("condition %d has the value %v and the steps %v", i, d.Varied.Value, d.Steps)
		}
		for j, s := range r.stores {
			if w := s.workloads[d.Key()]; w.BodySizes.Mean() != size || w.Sync != (j == 1) || s.pressures[d.Key()].CPUHogs != 1 {
				t.Errorf("%s at %s has the workload %+v", s.name, d.Key(), w)
			}
		}
	}
	runs := r.schedule()
	for block := range slices.Chunk(runs, 6) {
		if distinct := result.AppendNew(nil, block...); len(distinct) != 6 || block[0].block != block[5].block {
			t.Errorf("a block has the runs %v", block)
		}
	}
	if len(runs) != 6*multiRateBlocks {
		t.Errorf("got %d runs", len(runs))
	}
}

func TestSweep_AcceptsEachKindOfField(t *testing.T) {
	for vary, want := range map[string]string{
		"memory=0,1g,64MiB":    "memory=64MiB memory=1GiB memory=unlimited",
		"lookups=2k,0":         "lookups=0 lookups=2000",
		"catchUp=max,1MB/s":    "catchUp=1MB catchUp=max",
		"rate=10k,500":         "rate=500 rate=10k",
		"topics=4,32":          "topics=4 topics=32",
		"skew=0,1.5":           "skew=0 skew=1.5",
		"compressible=1:1,4:1": "compressible=1 compressible=4",
		"arrivals=1ms,10ms":    "arrivals=1ms arrivals=10ms",
	} {
		r := sweepRunner(t, `rate: 5k, configs: [{name: tuned}], vary: "`+vary+`"`)
		var keys []string
		for i, d := range r.plan.Disks {
			if i > 0 && string(d.Varied.Workload.Definition) == string(r.plan.Workload.Definition) {
				t.Errorf("%s has the workload of the first value", d.Key())
			}
			if w := r.workloads[d.Key()]; w.Groups[0].Topics != w.Topics {
				t.Errorf("at %s, the first group no longer reads all topics", d.Key())
			}
			keys = append(keys, d.Key())
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%s: got %s, want %s", vary, got, want)
		}
	}
}

func TestSweep_RefusesWhatCannotWork(t *testing.T) {
	const tuned = "rate: 5k, configs: [{name: tuned}], vary: "
	for fields, want := range map[string]string{
		tuned + "{size: [1KiB]}":                                                                "2 to 100 values",
		tuned + "{size: [1KiB, 1024]}":                                                          "twice",
		tuned + "{size: [1KiB, 1KiB-2KiB]}":                                                     "no range",
		tuned + `"tags=,1"`:                                                                     "both sides of each comma",
		tuned + "{sync: [true, false]}":                                                         "cannot vary",
		tuned + "{size: [1k, 2k], log: [1g, 2g]}":                                               "want one",
		tuned + "{rate: [1k, 5MB/s]}":                                                           "all in bytes",
		tuned + "{size: [8, 1KiB]}":                                                             "size=8B: size of the smallest body",
		tuned + "{size: [1KiB, 4MiB]}":                                                          "size=4MiB: configuration tuned: a put does not fit",
		tuned + "{size: [1KiB, 8MiB]}":                                                          "size=8MiB: configuration tuned: the store accepts",
		tuned + "{memory: [32MiB, 1GiB]}":                                                       "memory=32MiB: memory",
		tuned + "{memory: [64MiB, 1TiB]}":                                                       "memory=1TiB: the workload",
		"rate: 5k, configs: [{name: file}], vary: {delayed: [0, 1]}":                            "delayed=1: configuration file",
		"rate: [1k, 2k], configs: [{name: tuned}], vary: {size: [1k, 2k]}":                      "choose one rate",
		"rate: 5k, configs: [{name: tuned, workload: {size: 3k}}], vary: {size: [1k, 2k]}":      "tuned has its own",
		"rate: 5k, configs: [{name: mine, target: 'localhost:1'}], vary: {memory: [64MiB, 1g]}": "mine has its own",
	} {
		if _, err := sweepPlan(fields, host.Volume{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
	if _, err := sweepPlan(tuned+"{memory: [64MiB, 1GiB]}", host.Volume{FileSystem: "tmpfs"}); err == nil {
		t.Error("a memory limit that has no effect can be varied")
	}
}

func TestCost_CoversTheWholeSweep(t *testing.T) {
	const fields = "rate: 5k, blocks: 6, configs: [{name: plain}, {name: tuned}]"
	one := sweepRunner(t, fields).remainingCost(nil)
	r := sweepRunner(t, fields+", vary: {memory: [64MiB, 128MiB, 512MiB]}")
	announced := false
	r.Note = func(string) { announced = true }
	r.announceCost(nil)
	if all := r.remainingCost(nil); all.duration != 3*one.duration || all.memoryBytes != 512<<20 || !announced {
		t.Errorf("one value costs %+v, and three %+v; announced: %t", one, all, announced)
	}
}

func TestSet_PlacesThreeOrMoreNumbersOnCurves(t *testing.T) {
	for settings, want := range map[string]string{
		"a=1MiB,4k,2":   "tuned:1048576 tuned:4000 tuned:2",
		"a=1,2,3 b=x,y": "tuned+b=x:1 tuned+b=y:1 tuned+b=x:2 tuned+b=y:2 tuned+b=x:3 tuned+b=y:3",
		"a=1,2":         "",
		"a=1,2,off":     "",
	} {
		s := Spec{Configs: []Config{{Name: "plain"}, {Name: "tuned"}}}
		if err := s.Vary(strings.Fields(settings)); err != nil {
			t.Fatal(err)
		}
		var places []string
		for _, c := range s.Configs {
			if v := c.variant; v != nil {
				places = append(places, fmt.Sprintf("%s:%.0f", v.Curve, v.Number))
			}
		}
		if got := strings.Join(places, " "); got != want {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}
