package report

import (
	"slices"

	"commitlab/bench/report/chart"
)

// known are the configurations that most studies have, in the order of their styles.
var fixedStyles = []string{
	"rocketmq", "rocketmq-warm", "tuned",
	"rocketmq-transient", "rocketmq-java", "rocketmq-java-warm", "rocketmq-java-transient",
}

// Classes returns the style of each configuration by its label: one that is known has the same
// everywhere, and another the first that is free.
func Classes(labels []string) map[string]string {
	styles := slices.Clone(fixedStyles)
	for i, name := range styles {
		if !slices.Contains(labels, name) {
			styles[i] = ""
		}
	}
	for _, label := range labels {
		if slices.Contains(styles, label) {
			continue
		}
		if free := slices.Index(styles, ""); free >= 0 {
			styles[free] = label
		} else {
			styles = append(styles, label)
		}
	}
	classes := make(map[string]string, len(labels))
	for _, label := range labels {
		classes[label] = chart.Class(slices.Index(styles, label))
	}
	return classes
}
