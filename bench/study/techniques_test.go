package study

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/result"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
)

// planWith returns the plan of a built-in study with the workload in a file.
func planWith(t *testing.T, study, workloadFile string) result.Study {
	t.Helper()
	s, err := Load(study)
	if err != nil {
		t.Fatal(err)
	}
	w, err := workload.Load(writeFiles(t, map[string]string{"w.yaml": workloadFile}) + "/w.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.SetWorkload(w)
	p, err := s.plan(host.Facts{}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestTechniques_EachAddsOneSettingToPlain(t *testing.T) {
	s, err := Load(techniquesStudy)
	if err != nil {
		t.Fatal(err)
	}
	settings := func(c Config) map[string]string {
		p, err := enginestore.Program("", c.baseName(), c.Set)
		if err != nil {
			t.Fatal(err)
		}
		return p.Settings
	}
	var added []string
	for _, c := range s.Configs[1:] {
		own := settings(c)
		maps.DeleteFunc(own, func(key, value string) bool { return settings(s.Configs[0])[key] == value })
		if len(own) != 1 || c.Doc == "" {
			t.Errorf("%s adds %v, and has the doc %q", c.Name, own, c.Doc)
		}
		for key, value := range own {
			added = append(added, key+"="+value)
		}
	}
	want := []string{"memoryLock=on", "warmUp=on", "populate=window",
		"advise=willneed", "advise=sequential", "advise=random", "advise=hugepage"}
	if !slices.Equal(added, want) {
		t.Errorf("got %v, want %v", added, want)
	}
}

func TestTechniques_IsShortAndFitsTheUsualLockLimit(t *testing.T) {
	r := runnerOn(t, techniquesStudy, "real")
	if c := r.remainingCost(nil); c.duration >= LongStudy || 2*r.plan.Workload.FileBytes > 8<<20 {
		t.Errorf("it needs %v, with files of %v", c.duration, r.plan.Workload.FileBytes)
	}
}

func TestTechniques_GivesTheCommandForARealSizeOnlyAtASmallOne(t *testing.T) {
	const command = "loadgen study techniques --workload large"
	for base, want := range map[string]bool{"quick": true, "small": true, "large": false} {
		notes := planWith(t, techniquesStudy, "base: "+base).Notes
		if strings.Contains(strings.Join(notes, "\n"), command) != want {
			t.Errorf("the workload %s has the notes %q", base, notes)
		}
	}
}

func TestSelectConfigs_FindsTheTechniquesInAnyStudy(t *testing.T) {
	s := Spec{Configs: []Config{{Name: "warm-up", Base: "tuned"}}}
	s.SelectConfigs([]string{"mlock", "warm-up"})
	if got := s.Configs; got[0].Base != "plain" || got[0].Set["memoryLock"] != "on" || got[1].Base != "tuned" {
		t.Errorf("got %+v, want the technique and then the study's own configuration", got)
	}
}

func TestSetWorkload_NeverChangesTheQuestionInSilence(t *testing.T) {
	const unlimited = "{topics: 1, partitionsPerTopic: 1, messageSize: 99, producersPerTopic: 1, testDurationMinutes: 1}"
	for _, c := range []struct {
		study, workload  string
		searches, saysSo bool
	}{
		{techniquesStudy, "base: quick", false, false},
		{"production", "base: quick", false, false},
		{"rocketmq-settings", "base: small", false, false},
		{"production", "{base: production, rate: max}", true, false},
		{"quick", "{base: quick, rate: max}", true, false},
		{"production", unlimited, true, false},
		{"capacity", "base: quick", true, false},
		{"capacity", "base: production", false, true},
	} {
		p := planWith(t, c.study, c.workload)
		if (p.HoldDuration > 0) != c.searches || strings.Contains(strings.Join(p.Notes, " "), "--rate max") != c.saysSo {
			t.Errorf("%+v: holds of %v, and the notes %q", c, p.HoldDuration, p.Notes)
		}
	}
}
