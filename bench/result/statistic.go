package result

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"commitlab/bench/hist"
)

// Mean is the name of the statistic that gives the arithmetic mean of a latency distribution.
const Mean = "mean"

const (
	statisticSyntax = `mean|max|p\d+(?:\.\d+)?`
	// StatisticChoices describes the valid statistics, for use in messages.
	StatisticChoices = "mean, max or a percentile between p0 and p100, such as p75 or p99.95"
)

var statisticText = regexp.MustCompile(`^(?:` + statisticSyntax + `)$`)

// ParseStatistic checks the name of a statistic of a latency distribution: "mean", "max" or a
// percentile such as "p99.95". It returns the canonical name, so "p99.90" becomes "p99.9" and
// "p100" becomes "max".
func ParseStatistic(text string) (string, error) {
	percent, isPercentile := Percent(text)
	switch {
	case text == Mean:
		return Mean, nil
	case !statisticText.MatchString(text) || !isPercentile || percent > 100:
		return "", fmt.Errorf("invalid statistic %q: want %s", text, StatisticChoices)
	case percent == 100:
		return "max", nil
	}
	return "p" + strconv.FormatFloat(percent, 'f', -1, 64), nil
}

// Percent returns the percentile that a valid statistic names: 99.9 for "p99.9" and 100 for "max".
// ok is false for the mean.
func Percent(statistic string) (percent float64, ok bool) {
	if statistic == "max" {
		return 100, true
	}
	percent, err := strconv.ParseFloat(strings.TrimPrefix(statistic, "p"), 64)
	return percent, err == nil
}

// StatisticOf returns a valid statistic of d in nanoseconds. ok is false if d is nil or empty.
func StatisticOf(d *hist.Dist, statistic string) (ns float64, ok bool) {
	percent, ok := Percent(statistic)
	if !ok {
		return d.Mean()
	}
	v, ok := d.Percentile(percent)
	return float64(v), ok
}
