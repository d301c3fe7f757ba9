package study

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/target"
	"commitlab/bench/workload"
)

func TestWorkloadBase_SuppliesOmittedFields(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"own.yaml":  "{base: quick, lookups: 0}",
		"loop.yaml": "{base: loop.yaml}",
		"fork.yaml": "{topics: 16, partitionsPerTopic: 1, messageSize: 64, producersPerTopic: 1, " +
			"testDurationMinutes: 1, sampleRateMillis: 5, logIntervalMillis: 5}",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for base, producers := range map[string]int{"own.yaml": workload.SyncProducers, "fork.yaml": 16} {
		s, err := parse([]byte("workload: {sync: true, groups: [], base: "+base+"}"), dir)
		w := s.Workload
		if err != nil || w.Topics != 16 || w.LookupRate != 0 || w.Producers != producers {
			t.Errorf("%s: got %+v, %v", base, w, err)
		}
	}
	if _, err := parse([]byte("workload: loop.yaml"), dir); err == nil {
		t.Error("a workload can be its own base")
	}
}

func TestVary_CombinesListsAndKeepsCommasOfValues(t *testing.T) {
	s := Spec{Configs: []Config{{Name: "plain"}, {Name: "rocketmq"}}}
	err := s.Vary([]string{"a=1,2", `b=x\,y,z`, "jvm=-p,q"})
	var got []string
	for _, c := range s.Configs {
		got = append(got, c.Set["a"]+c.Set["b"]+c.Set["jvm"])
	}
	want := []string{"", "1x,y-p,q", "1z-p,q", "2x,y-p,q", "2z-p,q"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func resolvedProgram(t *testing.T, c Config) (target.Program, error) {
	resolved, _, err := c.resolve(workload.Spec{})
	if err != nil {
		return target.Program{}, err
	}
	return Program(t.Context(), "loadgen", resolved)
}

func TestBuiltinName_AlwaysMeansItsSettings(t *testing.T) {
	plain, err := resolvedProgram(t, Config{Name: "plain"})
	if err != nil {
		t.Fatal(err)
	}
	sh := Command{"sh"}
	for _, c := range []Config{{Name: "plain", Command: sh}, {Name: "pinned", Base: "plain", Command: sh}} {
		got, err := resolvedProgram(t, c)
		if err != nil || !maps.Equal(got.Settings, plain.Settings) || !slices.Equal(got.Command, sh) {
			t.Errorf("%s: got %+v, %v", c.Name, got, err)
		}
	}
	for _, c := range []Config{
		{Name: "plain", Base: "tuned"},
		{Name: "tuned", Set: map[string]string{"populate": "none"}},
		{Name: "rocketmq", Command: sh},
	} {
		if _, err := resolvedProgram(t, c); err == nil {
			t.Errorf("%+v was accepted", c)
		}
	}
}

func TestConfig_BringsItsOwnWorkloadAndPressure(t *testing.T) {
	r := &runner{plan: planOf(t, writeFiles(t, map[string]string{"study.yaml": `
workload: quick
rate: 5k
pressure: cpu-hog=1
configs:
  - {name: tuned}
  - {name: durable, base: tuned, workload: {sync: true, topics: 32}, pressure: none}
`}), "ext4")}
	if err := r.decodeStores(); err != nil {
		t.Fatal(err)
	}
	first, second := r.stores[0], r.stores[1]
	if w := first.workloads[""]; w.Sync || w.Producers != 1 || w.Groups[0].Topics != 16 || first.pressures[""].CPUHogs != 1 {
		t.Errorf("the first configuration has changed: %+v", first)
	}
	// The producers and the topics of the first group were defaults, which follow the changed fields.
	w := second.workloads[""]
	if !w.Sync || w.Producers != workload.SyncProducers || w.Groups[0].Topics != 32 || w.Groups[1].Topics != 4 ||
		w.LookupRate != first.workloads[""].LookupRate || second.pressures[""].CPUHogs != 0 {
		t.Errorf("got %+v", second)
	}
}

func TestConfig_CannotChangeTheRates(t *testing.T) {
	for _, fields := range []string{"rate: 1k", "lookups: 0", "catchUp: 1MB/s", "duration: 1s", "groups: []", "base: small"} {
		s, err := parse([]byte("{workload: quick, rate: 5k, configs: [{name: tuned, workload: {"+fields+"}}]}"), ".")
		if err != nil {
			t.Fatal(err)
		}
		name, _, _ := strings.Cut(fields, ":")
		if _, _, err := s.Configs[0].resolve(s.Workload); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v", fields, err)
		}
	}
}

func TestSetPressure_CombinesEachPressureWithEachDisk(t *testing.T) {
	s, err := parse([]byte(`{workload: quick, rate: 5k, disks: [real, gp3], pressure: cpu-hog=2,
  configs: [{name: plain}, {name: own, base: plain, pressure: cpu-hog=3}]}`), ".")
	if err != nil {
		t.Fatal(err)
	}
	s.Name = "both"
	if err := s.SetPressure([]string{"cpu-hog=1", " cpu-hog=1"}); err == nil {
		t.Error("the same pressure was accepted twice")
	}
	if err := s.SetPressure([]string{"none", "cpu-hog=1"}); err != nil {
		t.Fatal(err)
	}
	r := new(runner)
	if r.plan, err = s.plan(host.Facts{}, Options{}); err != nil {
		t.Fatal(err)
	}
	if err := r.decodeStores(); err != nil {
		t.Fatal(err)
	}
	wantHogs := map[string]int{"real": 0, "real+cpu-hog=1": 1, "gp3": 0, "gp3+cpu-hog=1": 1}
	for _, d := range r.plan.Disks {
		want, ok := wantHogs[d.Key()]
		if plain, own := r.stores[0].pressures[d.Key()], r.stores[1].pressures[d.Key()]; !ok ||
			plain.CPUHogs != want || own.CPUHogs != 3 {
			t.Errorf("%s: got the pressures %v and %v", d.Key(), plain, own)
		}
		delete(wantHogs, d.Key())
	}
	if len(wantHogs) > 0 {
		t.Errorf("the plan is missing %v", wantHogs)
	}
}
