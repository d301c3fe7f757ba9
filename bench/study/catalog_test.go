package study

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Each option whose default differs from RocketMQ's must cite a study or give a reason.
func TestCatalog_DefaultsThatDifferFromRocketMQAreJustified(t *testing.T) {
	known, err := Known()
	if err != nil {
		t.Fatal(err)
	}
	decisions, err := os.ReadFile("../../results/DECISIONS.md")
	if err != nil {
		t.Fatal(err)
	}
	rocketMQ := known.Configurations[slices.IndexFunc(known.Configurations, func(c ConfigEntry) bool { return c.Name == "rocketmq" })]
	for _, o := range known.Options {
		if theirs, differs := rocketMQ.Set[o.Name]; differs && o.Study == "" {
			t.Errorf("%s is %s and not %s, without a study or a reason", o.Name, o.Default, theirs)
		}
		if study, ok := strings.CutPrefix(o.Study, "results/DECISIONS.md, study "); ok {
			if name := strings.Fields(study)[0]; !strings.Contains(string(decisions), "`"+name+"`") {
				t.Errorf("%s: results/DECISIONS.md does not mention the study %s", o.Name, name)
			}
		} else if strings.HasPrefix(o.Study, "results/") {
			if _, err := os.Stat(filepath.Join("../..", o.Study, "report.txt")); err != nil {
				t.Errorf("%s: %v", o.Name, err)
			}
		}
	}
}
