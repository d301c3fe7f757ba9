package compare

import (
	"maps"
	"slices"
	"strings"

	"commitlab/bench/result"
)

// Tags returns the tags that any cell of the group has, the primary operation
// first. The hiccup meter is left out, the parts of bystanders, and operations
// that may occur and did not.
func (g *Group) Tags() []string {
	set := map[string]bool{}
	for _, c := range g.Cells {
		for tag := range c.Latency {
			set[tag] = true
		}
	}
	delete(set, result.HiccupTag)
	maps.DeleteFunc(set, func(tag string, _ bool) bool {
		op, _ := SplitTag(tag)
		return isPart(tag) || op != g.Primary && !g.HasTag(tag)
	})
	tags := slices.Collect(maps.Keys(set))
	slices.SortFunc(tags, func(x, y string) int { return compareTags(g.Primary, x, y) })
	return tags
}

// has reports whether any cell recorded anything under the tag.
func (g *Group) HasTag(tag string) bool {
	return slices.ContainsFunc(g.Cells, func(c *Cell) bool { return c.Latency[tag].Count() > 0 })
}

// isPart reports whether a tag is of operations that another tag has too: one of the two
// parts of a bystander, those around an event, or a stage of the schedule.
func isPart(tag string) bool {
	op, _ := SplitTag(tag)
	_, _, bystander := result.BystanderOf(op)
	_, _, _, around := result.AroundOf(op)
	_, _, stage := result.StageOf(op)
	return bystander || around || stage
}

// splitTag is the reverse of result.Tag. The hiccup meter's tag has no kind.
func SplitTag(tag string) (op string, kind result.Kind) {
	i := strings.LastIndexByte(tag, '.')
	if i < 0 {
		return tag, ""
	}
	return tag[:i], result.Kind(tag[i+1:])
}

// tagOf returns the tag that a metric is a statistic of.
func TagOf(m result.Metric) string {
	if m.Op == "" {
		return result.HiccupTag
	}
	return result.Tag(m.Op, m.Kind)
}

// metricOf is a statistic of a tag's distribution.
func MetricOf(tag, statistic string) result.Metric {
	op, kind := SplitTag(tag)
	if kind == "" { // the hiccup meter
		op = ""
	}
	return result.Metric{Op: op, Kind: kind, Statistic: statistic}
}

// compareTags orders by operation, the primary one first, and then by kind as
// result.Kinds has them.
func compareTags(primary, x, y string) int {
	xo, xk := SplitTag(x)
	yo, yk := SplitTag(y)
	if xo != yo {
		switch primary {
		case xo:
			return -1
		case yo:
			return 1
		}
		return strings.Compare(xo, yo)
	}
	return slices.Index(result.Kinds, xk) - slices.Index(result.Kinds, yk)
}

// disturbance reports whether a kind is about the generator and the machine, and
// not of what a configuration does.
func IsGeneratorDelay(k result.Kind) bool { return k == result.Slip || k == result.Lag }
