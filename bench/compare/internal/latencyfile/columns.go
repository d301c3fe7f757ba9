package latencyfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const noColumn = -1

// columns says what the columns of a table mean.
type columns struct {
	latency, operation, unit, time int           // indexes, or noColumn
	declared                       time.Duration // the unit that the header or the tool gives

	describe func(cells []string) (request, error)
	isHeader func(cells []string) (bool, error) // between the rows
	atEnd    func()                             // may be nil
}

// hasWord reports whether a name has one of the words, each of which has a space on both sides.
func hasWord(name, words string) bool {
	isListed := func(word string) bool { return strings.Contains(words, " "+word+" ") }
	return slices.ContainsFunc(wordsOf(name), isListed)
}

// These words in the name of a column say what it holds.
const (
	latencyWords = " latency latencies lat clat duration elapsed rtt delay took responsetime "
	otherWords   = " timestamp ts epoch date datetime start started end ended at id index idx seq sequence " +
		"n no nr number row iteration iter sample bytes size length offset status code thread threads worker pid port " +
		"rate throughput qps rps tps iops per error errors err errno exit failed success ok "
	summaryWords = " count frequency freq samples percentile quantile bucket avg average mean median min max stddev " +
		"p50 p90 p95 p99 p999 "
)

// operationNames has the usual names of a column of operations, in the order of preference. They may
// be followed by "name" or "type".
var operationNames = strings.Fields("op operation label tag command cmd endpoint route request " +
	"transaction action query call rpc api function phase stage name method verb type kind direction " +
	"benchmark test case workload scenario")

// isLatencyName reports whether a name says in words that its column has latencies.
func isLatencyName(name string) bool {
	return hasWord(name, latencyWords) || hasWord(name, " response resp service ") && hasWord(name, " time ")
}

// namesLatency is like isLatencyName, but a unit is enough.
func namesLatency(name string) bool { return isLatencyName(name) || unitOfName(name) != 0 }

func (l *layout) name(column int) string { return cellAt(l.header, column) }

// index returns the first column that has one of the names, in any case, or else noColumn.
func (l *layout) index(names ...string) int {
	isWanted := func(name string) bool { return slices.Contains(names, strings.Join(wordsOf(name), " ")) }
	return slices.IndexFunc(l.header, isWanted)
}

// chooseColumns decides what to read from a table.
func (t *table) chooseColumns() (err error) {
	t.columns = columns{latency: noColumn, operation: noColumn, unit: t.index("unit"), time: noColumn}
	t.isHeader = func(cells []string) (bool, error) {
		cell := cellAt(cells, t.latency)
		return cell != "" && cell == t.name(t.latency), nil
	}
	ofTool := t.asK6() || t.asJMeter() || t.asYCSB() || t.asVegeta() || t.asFio()
	t.HasAllRequests = ofTool
	if t.options.Column != "" {
		t.latency, err = t.find("--column", t.options.Column)
	} else if !ofTool {
		t.latency, err = t.onlyLatencyColumn()
	}
	if err != nil {
		return err
	}
	t.declared = cmp.Or(unitOfName(t.name(t.latency)), t.declared)
	switch {
	case t.options.By == "none":
		t.operation = noColumn
	case t.options.By != "":
		t.operation, err = t.find("--by", t.options.By)
	case !ofTool:
		t.operation = t.operationColumn()
	}
	if !ofTool {
		t.describe = t.describeByHeader()
	}
	if statusName.MatchString(strings.Join(wordsOf(t.name(t.operation)), " ")) { // fewer misses are not less work
		t.HasAllRequests = false
	}
	return err
}

// find returns the column with a name, which may lack its unit, or with a number from 1.
func (l *layout) find(flag, wanted string) (int, error) {
	if n, err := strconv.Atoi(wanted); err == nil && n >= 1 && n <= l.width && !slices.Contains(l.header, wanted) {
		return n - 1, nil
	}
	var matches []int
	for i, name := range l.header {
		withoutUnit := slices.Equal(slices.DeleteFunc(wordsOf(name), isUnit), wordsOf(wanted))
		if strings.EqualFold(name, wanted) || withoutUnit && !slices.Contains(l.header, wanted) {
			matches = append(matches, i)
		}
	}
	if len(matches) != 1 {
		return 0, fmt.Errorf("%s: got %q, want a number from 1 to %d or one name in the header %.40q",
			flag, wanted, l.width, l.header)
	}
	return matches[0], nil
}

// isNumeric reports whether a column has numbers, and no more words than those.
func (l *layout) isNumeric(column int) bool {
	numbers, words := 0, 0
	for _, r := range l.data {
		if cell := r.cell(column); isNumber(cell) {
			numbers++
		} else if cell != "" && !isPlaceholder(cell) && !isComment(r.cells[0]) {
			words++
		}
	}
	return numbers > 0 && numbers >= words
}

// onlyLatencyColumn returns the one column that evidently has single latencies. That is the only one that
// is named like a latency, or else the only one with numbers whose name says nothing else.
func (l *layout) onlyLatencyColumn() (int, error) {
	var named, others []int
	for i := range l.width {
		switch name, numeric := l.name(i), l.isNumeric(i); {
		case numeric && hasWord(name, summaryWords):
			return 0, fmt.Errorf("the column %.40q suggests that the rows are summaries, which have no percentiles; "+
				"if they are single latencies, choose their column with --column", name)
		case !numeric && l.width > 1 || l.header != nil && len(wordsOf(name)) == 0: // such as an index
		case !isLatencyName(name) && (hasWord(name, otherWords) || strings.HasSuffix(name, "/s")):
		case isLatencyName(name) || unitOfName(name) != 0 && !hasWord(name, " time "): // which may be a clock
			named = append(named, i)
		default:
			others = append(others, i)
		}
	}
	if named == nil {
		named = others
	}
	isYAML := strings.HasSuffix(l.data[0].cell(0), ":")
	if len(named) == 0 || isYAML || l.header == nil && l.width > 1 && !l.hasOnlyOperation(named[0]) {
		return 0, errNoColumn
	} else if len(named) > 1 {
		return 0, fmt.Errorf("the columns %.40q and %.40q may both be latencies; "+
			"choose one with --column, or several to compare them", l.name(named[0]), l.name(named[1]))
	}
	return named[0], nil
}

// hasOnlyOperation reports whether the rows are a word and a latency. A label such as "50%" is no word.
func (l *layout) hasOnlyOperation(latency int) bool {
	return l.width == 2 && !l.isNumeric(1-latency) && !isBrokenNumber(l.data[0].cell(1-latency))
}

// operationColumn returns the column whose name says that it has operations.
func (t *table) operationColumn() int {
	if t.header == nil && t.hasOnlyOperation(t.latency) {
		return 1 - t.latency
	}
	for _, known := range operationNames {
		if i := t.index(known, known+" name", known+" type"); i >= 0 && i != t.latency && !t.isNumeric(i) {
			return i
		}
	}
	return t.index("op type", "operation type") // which may be numbers
}
