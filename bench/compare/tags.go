package compare

import (
	"maps"
	"slices"
	"strings"

	"commitlab/bench/result"
)

// Tags returns the latency tags of the group's cells, starting with those of the main operation. It
// omits the hiccup meter, tags that cover only a subset of an operation, and optional operations
// that never occurred.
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

// HasTag reports whether any cell of the group recorded a latency under the tag.
func (g *Group) HasTag(tag string) bool {
	return slices.ContainsFunc(g.Cells, func(c *Cell) bool { return c.Latency[tag].Count() > 0 })
}

// isPart reports whether a tag covers a subset of another tag's operations: those inside or outside
// a disturbance, those around an event, or those in one stage of the schedule.
func isPart(tag string) bool {
	op, _ := SplitTag(tag)
	_, _, bystander := result.BystanderOf(op)
	_, _, _, around := result.AroundOf(op)
	_, _, stage := result.StageOf(op)
	return bystander || around || stage
}

// SplitTag is the inverse of result.Tag. The kind is empty for the tag of the hiccup meter.
func SplitTag(tag string) (op string, kind result.Kind) {
	i := strings.LastIndexByte(tag, '.')
	if i < 0 {
		return tag, ""
	}
	return tag[:i], result.Kind(tag[i+1:])
}

// TagOf returns the tag of the distribution that metric m is computed from.
func TagOf(m result.Metric) string {
	if m.Op == "" {
		return result.HiccupTag
	}
	return result.Tag(m.Op, m.Kind)
}

// MetricOf returns the metric for one statistic, such as "p99", of a tag's distribution.
func MetricOf(tag, statistic string) result.Metric {
	op, kind := SplitTag(tag)
	if kind == "" { // the hiccup meter has no operation
		op = ""
	}
	return result.Metric{Op: op, Kind: kind, Statistic: statistic}
}

// compareTags orders tags by operation, with the primary operation first, and then by their
// position in result.Kinds.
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

// IsGeneratorDelay reports whether a kind of latency describes the load generator and the machine,
// rather than the configuration under test.
func IsGeneratorDelay(k result.Kind) bool { return k == result.Slip || k == result.Lag }
