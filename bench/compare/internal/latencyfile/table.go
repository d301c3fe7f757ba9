package latencyfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A table adds the rows of a table of single latencies to a File.
type table struct {
	*File
	*layout
	columns
	mark rune // the decimal mark, or 0 if nothing has shown it

	byTag     map[string]*series
	byPattern map[string]int // the number of tags that differ only in their ids
	scratch   hist.Dist
	meter     meter

	// Empty cells at the end may only mean that another column is longer.
	emptyCells, emptyAtEnd, firstEmptyLine int
}

// A series holds the latencies of one tag. A histogram that can be written is too large to keep one for
// each tag, so the values are added in batches.
type series struct {
	values  *hist.Dist
	pending []int64
	unit    time.Duration
	step    time.Duration // the largest power of ten that divides all values
}

const batchValues = 4096

// flush moves the pending values to the histogram.
func (s *series) flush(scratch *hist.Dist) {
	scratch.Reset()
	scratch.Add(s.values)
	for _, ns := range s.pending {
		scratch.Record(ns, 1)
	}
	s.values, s.pending = scratch.Clone(), s.pending[:0]
}

// readTable reads a table with one latency in each row. head is the start of the text.
func (f *File) readTable(text *bufio.Reader, head []byte) error {
	if len(head) == maxRowBytes {
		head = head[:bytes.LastIndexByte(head, '\n')+1]
	}
	l, err := findLayout(head, f.options)
	if err != nil {
		return err
	}
	f.isTable = true
	t := &table{File: f, layout: l, byTag: map[string]*series{}, byPattern: map[string]int{}}
	if err := t.chooseColumns(); err != nil {
		return err
	}
	t.findDecimalMark()
	start := l.data[0].offset
	linesAbove := bytes.Count(head[:start], []byte("\n"))
	_, _ = text.Discard(int(start)) // which cannot fail, because the head is buffered
	if err := t.readRows(text, linesAbove); err != nil {
		return err
	}
	return t.finish()
}

// findDecimalMark takes the mark from the options, or from a number that is one with only that mark.
func (t *table) findDecimalMark() {
	t.mark = t.options.Decimal
	for _, r := range t.data {
		if point, comma := marksOf(r.cell(t.latency)); t.mark == 0 && point && !comma {
			t.mark = '.'
		} else if t.mark == 0 && comma && !point {
			t.mark = ','
		}
	}
}

// readRows adds all rows from the first one with data.
func (t *table) readRows(text io.Reader, linesAbove int) error {
	limited := &io.LimitedReader{R: text}
	rows := t.separator.newReader(limited)
	rows.ReuseRecord = true
	for {
		limited.N = maxRowBytes
		cells, err := rows.Read()
		if err == io.EOF {
			return nil
		}
		var line int
		if err == nil {
			line, _ = rows.FieldPos(0)
			cells = t.separator.tidy(cells)
		} else if parseErr, ok := errors.AsType[*csv.ParseError](err); ok {
			line, err = parseErr.StartLine, parseErr.Err
		} else {
			return err
		}
		line += linesAbove
		if limited.N == 0 {
			err = fmt.Errorf("the row is longer than %s, or a quote is not closed", human.Size(maxRowBytes))
		} else if err == nil {
			err = t.addRow(cells, line)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", line, err)
		}
	}
}

// addRow adds the latency in a row. It skips only comments, empty rows and repeated headers.
func (t *table) addRow(cells []string, line int) error {
	cell := cellAt(cells, t.latency)
	if isHeader, err := t.isHeader(cells); isHeader || isEmpty(cells) || isComment(cells[0]) {
		return err
	}
	r, err := t.describe(cells)
	if r.ignored || err != nil {
		return err
	}
	if err := t.checkShape(cells); err != nil {
		return err
	}
	if cell == "" && !r.failed {
		t.emptyAtEnd++
		t.firstEmptyLine = cmp.Or(t.firstEmptyLine, line)
		return nil
	}
	if r.role < Outcome && (t.operation != noColumn || t.options.By != "") {
		r.operation = cellAt(cells, t.operation)
	}
	tag, work := t.limitTags(r), Work{Served: 1}
	if r.work != nil {
		work = *r.work
	} else if r.failed {
		work = Work{Failed: 1}
	}
	t.count(t.kind(tag, r.role, r.noun), work)
	if r.role == Request {
		t.meter.add(cellAt(cells, t.time), work.Served)
	}
	if r.failed || r.work != nil {
		return nil
	}
	s := t.byTag[tag]
	if s == nil {
		s = &series{unit: t.File.unit(cmp.Or(r.unit, t.declared)), step: time.Second}
		t.byTag[tag] = s
	}
	if t.mark == 0 && t.separator == ';' && strings.Contains(cell, ".") { // there, 1.234 may be a whole number
		return fmt.Errorf("got %.30q, %w", cell, errDecimalMark)
	}
	ns, err := parseLatency(cell+cellAt(cells, t.columns.unit), t.mark, s.unit)
	if err != nil {
		return fmt.Errorf("got %.30q, %w", cell, err)
	}
	if s.pending = append(s.pending, ns); len(s.pending) == batchValues {
		s.flush(&t.scratch)
	}
	for ns%int64(s.step) != 0 {
		s.step /= 10
	}
	t.emptyCells, t.emptyAtEnd = t.emptyCells+t.emptyAtEnd, 0
	return nil
}

// checkShape refuses a row whose cells may have shifted, and one that sums up others.
func (t *table) checkShape(cells []string) error {
	width := max(t.width, len(t.header))
	if len(cells) > width && !isEmpty(cells[width:]) || t.separator == spaces && len(cells) < t.width {
		return fmt.Errorf("got %d cells in %.60q, want %d as in the other rows",
			len(cells), strings.Join(cells, string(t.separator)), t.width)
	}
	if label := cells[0]; t.latency != 0 && t.operation != 0 && label >= "A" && summaryLabel.MatchString(label) {
		return fmt.Errorf(summaryRow, label)
	}
	return nil
}

const summaryRow = "the row %q looks like a summary of the others; delete it"

var summaryLabel = regexp.MustCompile(`(?i)^((grand )?totals?|sum|average|avg|mean|median|min|max|p50|p95|p99):?$`)

// resolution returns the step to which the values were rounded. Whole milliseconds may be written in a
// smaller unit, but a step of 10 or 100 units is more likely to be chance.
func (s *series) resolution() hist.Resolution {
	step := min(s.step, cmp.Or(s.unit, time.Millisecond))
	for step*1000 <= min(s.step, time.Millisecond) {
		step *= 1000
	}
	return hist.Resolution{Relative: hist.Rounding, SmallestNs: float64(step)}
}

// finish checks the table as a whole, and moves its values to the File.
func (t *table) finish() error {
	for tag, s := range t.byTag {
		s.flush(&t.scratch)
		if s.values.Count() == 1 && summaryLabel.MatchString(tag) {
			return fmt.Errorf(summaryRow, tag)
		}
		t.Intervals[tag] = []result.Interval{{Values: s.values}}
		t.Resolution[tag] = s.resolution()
	}
	if t.atEnd != nil {
		t.atEnd()
	}
	if t.Rate = t.meter.rate(t.Served); t.time != noColumn && t.meter.unreadable {
		t.note("The rate of %s is not compared, because its timestamps are not whole numbers.", t.Path)
	}
	if t.options.Column == "" {
		t.emptyCells += t.emptyAtEnd
	}
	if t.emptyCells > 0 {
		rows := human.Count(t.emptyCells, "row")
		t.note("%s has %s without a latency, from line %d on.", t.Path, rows, t.firstEmptyLine)
		t.Gaps = append(t.Gaps, rows+" without a latency")
	}
	if t.skipsNumbers {
		t.note("The table in %s starts at line %d. The text above it is ignored.", t.Path, t.data[0].line)
	}
	return nil
}
