package report

import (
	"cmp"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// A sweep adds the words and the rows that its conclusion, its table and its curves share.
type sweep struct {
	*compare.Sweep
	field         string
	texts         []string            // of the values
	client, store []compare.Statistic // the rows
}

// sweepsOf returns the sweeps of a study, which has one for each disk and pressure or else none.
func sweepsOf(tables []*compare.Table) (sweeps []sweep) {
	for _, found := range compare.Sweeps(tables) {
		s := sweep{Sweep: found, field: found.Values[0].Field}
		catchUpVaries := slices.ContainsFunc(s.Loads, func(l result.Load) bool {
			return l.CatchUpOffered != s.Loads[0].CatchUpOffered
		})
		for i, v := range s.Values {
			switch {
			case s.Kind == compare.OfSteps && catchUpVaries:
				s.field, v.Text = "the load", formatOffered(s.Tables[0], s.Loads[i])
			case v.Field == "rate" && s.Kind != compare.OfSetting:
				v.Text = chart.PerSecond(v.Number)
			}
			s.texts = append(s.texts, Shorten(oneLine(v.Text), 24))
		}
		for _, statistic := range slices.DeleteFunc(s.Statistics(isMainRow), s.isRare) {
			if isForClient(statistic) {
				s.client = append(s.client, statistic)
			} else {
				s.store = append(s.store, statistic)
			}
		}
		sweeps = append(sweeps, s)
	}
	return sweeps
}

func isMainRow(row compare.LatencyRow) bool {
	hasValue := func(v compare.Cell) bool { return v.Count > 0 }
	isClear := func(v compare.Cell) bool { return v.Verdict.Clear() }
	return !isDetail(row) && slices.ContainsFunc(row.Cells, hasValue) && (!row.Tail || slices.ContainsFunc(row.Cells, isClear))
}

// isRare reports whether fewer than half of the measured values have a row, and it differs at none of them.
func (s sweep) isRare(statistic compare.Statistic) bool {
	countValues := func(wanted func(compare.Point) bool) int {
		return len(s.valuesWith(func(i int) bool {
			return slices.ContainsFunc(s.Lines, func(l compare.Line) bool { return wanted(l.Points[i]) })
		}))
	}
	measured := countValues(func(p compare.Point) bool { return p.Comparison != nil })
	present := countValues(func(p compare.Point) bool { return p.Cell(statistic).Count > 0 })
	differing := countValues(func(p compare.Point) bool {
		verdict := p.Cell(statistic).Verdict
		return verdict.Clear() || verdict == compare.Unconfirmed
	})
	return 2*present < measured && differing == 0
}

var axisNames = map[string]string{
	"size":    "message size",
	"log":     "size of the log",
	"file":    "size of a log file",
	"queues":  "queues per topic",
	"batch":   "messages per batch",
	"rate":    "appends per second",
	"lookups": "lookups per second",
	"catchUp": "catch-up rate",
}

// axisName names a field for a title or an axis.
func axisName(field string) string {
	return cmp.Or(axisNames[field], Shorten(oneLine(field), widestChartName))
}

// diskSuffix returns words such as " on gp3".
func (s sweep) diskSuffix() string { return s.Tables[0].Disk.Unvaried().LabelSuffix() }

// title says what varies, and under which load if that stays the same.
func (s sweep) title() string {
	title := "Latency by " + axisName(s.field)
	if !slices.ContainsFunc(s.Loads, func(l result.Load) bool { return l.Offered != s.Loads[0].Offered }) {
		title += ", at " + chart.PerSecond(s.Loads[0].Offered) + " appends/s"
	} else if s.field == "size" { // the rate was given in bytes
		title += ", at " + formatByteRate(s.Loads[0].Offered*s.Values[0].Number)
	}
	return title + s.diskSuffix()
}

// where returns words such as "with 1 KiB and 16 KiB messages" for some of the values. It gives three or
// more neighbors as a range, whose ends have been measured.
func (s sweep) where(at ...int) string {
	var texts []string
	for first, last := 0, 0; first < len(at); first = last + 1 {
		for last = first; last+1 < len(at) && at[last+1] == at[last]+1; {
			last++
		}
		if last-first >= 2 {
			texts = append(texts, s.texts[at[first]]+" to "+s.texts[at[last]])
			continue
		}
		for _, i := range at[first : last+1] {
			texts = append(texts, s.texts[i])
		}
	}
	return result.Where(s.field, enumerate(texts, "and"))
}

// valuesWith returns the indexes of the values for which something holds.
func (s sweep) valuesWith(holds func(i int) bool) (at []int) {
	for i := range s.Values {
		if holds(i) {
			at = append(at, i)
		}
	}
	return at
}

// rowName names one of the rows. It gives the size of a deleted file unless that varies.
func (s sweep) rowName(statistic compare.Statistic) string {
	if statistic.Share {
		return "share of " + partOperations(statistic)
	}
	if s.field == "file" {
		return rowName(new(compare.Comparison), statistic)
	}
	return rowName(s.Comparisons()[0], statistic)
}

func lineName(line compare.Line) string { return Shorten(oneLine(line.Name), 64) }

// notes returns the caveats of the comparisons, each once. One that does not hold everywhere says where it does.
func (s sweep) notes() (notes []string) {
	notesAt := make([][]string, len(s.Values))
	for i := range s.Values {
		if c := s.At(i); c != nil {
			notesAt[i] = sideNotes(c)
		}
		for j, note := range notesAt[i] {
			if strings.HasSuffix(note, lateNote) { // without the names, which would make each a note of its own
				notesAt[i][j] = lateNote
			}
		}
	}
	for _, note := range result.AppendNew(nil, slices.Concat(notesAt...)...) {
		if at := s.valuesWith(func(i int) bool { return slices.Contains(notesAt[i], note) }); len(at) < len(s.Values) {
			note = capitalized(s.where(at...)) + ": " + note
		}
		notes = append(notes, note)
	}
	return notes
}

// capitalized is for a text that starts with one of our own words.
func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
