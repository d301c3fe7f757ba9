package report

import (
	"maps"
	"slices"
	"testing"
)

func TestClasses_KeepAConfigurationsStyleAcrossReports(t *testing.T) {
	classes := Classes([]string{"other", "rocketmq", "tuned", "tuned", "one more", "other"})
	if alone := Classes([]string{"tuned"})["tuned"]; classes["tuned"] != alone {
		t.Errorf("tuned has the style %s in one report and %s in another", classes["tuned"], alone)
	}
	if styles := slices.Compact(slices.Sorted(maps.Values(classes))); len(styles) != 4 {
		t.Errorf("styles %v, want a different one for each of 4 configurations", classes)
	}
}
