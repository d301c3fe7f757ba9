package result

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/result/hist"
)

// A LogLine is one line of an HdrHistogram interval log.
type LogLine struct {
	Tag        string        // may be empty
	Start, End time.Duration // from the log's own origin, which may be the epoch
	Values     *hist.Dist
	Resolution hist.Resolution

	max float64 // the column Interval_Max, whose unit only the log's writer knows
}

// ErrTornLog reports that a log ends within a line, as it does while it is being written.
var ErrTornLog = errors.New("the last line is incomplete")

// maxLineBytes limits a line of a log. A histogram with five digits needs less than a tenth of it.
const maxLineBytes = 16 << 20

// ScanLog calls visit for each line of an interval log of any tool, and stops at the first error. It
// also returns what the log's comments say. The values are multiples of unit, unless a comment before
// them gives another. An error gives the number of the line, and wraps ErrTornLog if only an incomplete
// last line cannot be parsed.
func ScanLog(r io.Reader, unit time.Duration, visit func(LogLine) error) (h LogHeader, err error) {
	var decoder hist.Decoder
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	unterminated, searched := false, 0
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		unterminated = bytes.IndexByte(data[searched:], '\n') < 0
		if unterminated && !atEOF {
			searched = len(data) // so that a long line is not searched again after each read
			return 0, nil, nil
		}
		searched = 0
		return bufio.ScanLines(data, atEOF)
	})
	lineNumber := 1
	for ; lines.Scan(); lineNumber++ {
		line := bytes.TrimSpace(lines.Bytes())
		if !isInterval(line) {
			h.addComment(string(line) + "\n")
			continue
		}
		if h.InNanoseconds {
			unit = time.Nanosecond
		}
		parsed, err := parseLogLine(&decoder, line, unit)
		if err == nil {
			err = visit(parsed)
		} else if unterminated {
			err = cmp.Or(lines.Err(), fmt.Errorf("%w: %w", ErrTornLog, err))
		}
		if err != nil {
			return h, fmt.Errorf("line %d: %w", lineNumber, err)
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return h, fmt.Errorf("line %d is longer than %d MiB", lineNumber, maxLineBytes>>20)
	}
	return h, lines.Err()
}

// isInterval reports whether a trimmed line is neither empty, a comment nor the names of the
// columns.
func isInterval(line []byte) bool {
	line = bytes.TrimLeft(line, `",`) // which a spreadsheet may have added
	return len(line) > 0 && line[0] != '#' && !bytes.HasPrefix(line, []byte("StartTimestamp"))
}

// parseLogLine parses "[Tag=TAG,]START,LENGTH,MAX,HISTOGRAM". START and LENGTH are in seconds, and
// the values of the histogram are multiples of unit. Some libraries write START since the epoch in a
// smaller unit, or the end in place of LENGTH.
func parseLogLine(decoder *hist.Decoder, line []byte, unit time.Duration) (l LogLine, err error) {
	if rest, tagged := bytes.CutPrefix(line, []byte("Tag=")); tagged {
		var tag []byte
		tag, line, _ = bytes.Cut(rest, []byte(","))
		l.Tag = string(tag)
	}
	fields := bytes.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ' ' })
	if len(fields) != 4 {
		return l, fmt.Errorf("got %d fields, want 4: start, length, maximum and histogram", len(fields))
	}
	const startField, lengthField, maxField, histogramField = 0, 1, 2, 3
	var numbers [3]float64
	for i := range numbers {
		numbers[i], err = strconv.ParseFloat(string(fields[i]), 64)
		if err != nil || math.IsNaN(numbers[i]) || math.IsInf(numbers[i], 0) {
			return l, fmt.Errorf("field %d is %.20q, want a number", i+1, fields[i])
		}
	}
	const earliestEpoch, latestEpoch = 1e8, 9e9 // in seconds; the years 1973 and 2255
	start, length := numbers[startField], numbers[lengthField]
	isEnd := start > earliestEpoch && length >= start
	for start > latestEpoch {
		start, length = start/1000, length/1000
	}
	if isEnd {
		length -= start
	}
	l.Start = toDuration(start, time.Second)
	l.End = l.Start + toDuration(length, time.Second)
	l.max = numbers[maxField]
	l.Values, l.Resolution, err = decoder.Decode(fields[histogramField], unit)
	return l, err
}

func toDuration(amount float64, unit time.Duration) time.Duration {
	return time.Duration(math.Round(amount * float64(unit)))
}

// These comments of a log identify it as the lab's, and record the load of each step.
const (
	labLogComment     = "#[Values are in nanoseconds. Times count from the start of the first step.]\n"
	stepCommentFormat = "#[Step %d: offered %f puts/s and a catch-up of %f B/s, achieved %f puts/s, objective met: %t ]\n"
)

// UnitComment is the comment with which the logs of the Go benchmarks give their unit.
const UnitComment = "Values are in nanoseconds."

// A LogHeader holds what the comments of an interval log say about its run.
type LogHeader struct {
	WrittenByLab bool // if so, the log is in nanoseconds, and ParseTag accepts its tags
	// InNanoseconds says that the log declares that unit, as those of runs and Go benchmarks do.
	InNanoseconds bool
	// Steps has only the offered rates, Achieved and MetObjective. Earlier versions logged none.
	Steps []Step
	// Partial says that the log ends within a step, because its run was stopped or is still going
	// on.
	Partial bool

	startedSteps int // according to the last period
}

// addComment updates h with a line that ends in exactly one newline, as the lab's comments do.
func (h *LogHeader) addComment(line string) {
	if line == labLogComment {
		h.WrittenByLab = true
	}
	if line == labLogComment || strings.Trim(line, "# \n") == UnitComment {
		h.InNanoseconds = true
	}
	if number, step, err := parseStepComment(line); err == nil && number == len(h.Steps)+1 {
		h.Steps = append(h.Steps, step)
	}
	// A partly written comment says nothing, so the error is ignored.
	_ = scanComments([]byte(line), periodPrefix, func(p Period) { h.startedSteps = p.Step + 1 })
	h.Partial = h.WrittenByLab && h.startedSteps > len(h.Steps)
}

// parseStepComment parses a line that encodeSteps wrote. The number counts from 1.
func parseStepComment(line string) (number int, s Step, err error) {
	_, err = fmt.Sscanf(line, stepCommentFormat, &number, &s.Offered, &s.CatchUpOffered, &s.Achieved, &s.MetObjective)
	return number, s, err
}

// ParseTag returns the index in Run.Steps and the metric of a tag such as step3.append. Tags count
// the steps from 1, so that example has the index 2.
func ParseTag(tag string) (step int, m Metric, err error) {
	number, metric, _ := strings.Cut(strings.TrimPrefix(tag, "step"), ".")
	step, err = strconv.Atoi(number)
	if err != nil || step < 1 || !slices.Contains(Metrics, Metric(metric)) {
		return 0, "", fmt.Errorf("got the tag %q, want a step and a metric such as step1.append", tag)
	}
	return step - 1, Metric(metric), nil
}

// encodeHeader returns the start of a run's interval log.
func encodeHeader(r *Run) []byte {
	text := []byte("#[Histogram log format version 1.3]\n" + labLogComment)
	text = append(text, encodeSteps(r.Steps, 0)...)
	return fmt.Appendf(text, `#[StartTime: %.3f (seconds since epoch), %s]
"StartTimestamp","Interval_Length","Interval_Max","Interval_Compressed_Histogram"
`, float64(r.Started.UnixMilli())/1e3, r.Started.UTC().Format(time.UnixDate))
}

// encodeSteps returns a comment line with the load and the outcome of each of steps[from:].
func encodeSteps(steps []Step, from int) (text []byte) {
	// Print one decimal. The constant cannot have %.1f, because Sscanf uses it too.
	format := strings.ReplaceAll(stepCommentFormat, "%f", "%.1f")
	for i, s := range steps[from:] {
		stepNumber := from + i + 1
		text = fmt.Appendf(text, format, stepNumber, s.Offered, s.CatchUpOffered, s.Achieved, s.MetObjective)
	}
	return text
}

// appendInterval appends the log line "Tag=TAG,START,LENGTH,MAX,HISTOGRAM" for an interval, which
// must have values. START and LENGTH are in seconds. MAX is in milliseconds, and its six decimals
// keep it exact to the nanosecond.
func appendInterval(text []byte, encoder *hist.Encoder, i Interval) []byte {
	return fmt.Appendf(text, "Tag=step%d.%s,%.9f,%.9f,%.6f,%s\n", i.Step+1, i.Metric,
		i.Start.Seconds(), (i.End - i.Start).Seconds(), float64(i.Values.Max())/1e6, encoder.Encode(i.Values))
}

// decodeLog returns the intervals of a latency log. A #Combined comment, which sums several lines,
// becomes one long interval. text must come from readCondensed, which removes the summed lines.
func decodeLog(text []byte) (intervals []Interval, err error) {
	var decoder hist.Decoder
	lineNumber := 0
	for raw := range bytes.Lines(text) {
		lineNumber++
		_, maxAt, line := cutCombined(bytes.TrimSpace(raw))
		if !isInterval(line) {
			continue
		}
		interval, err := decodeInterval(&decoder, line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", lineNumber, err)
		}
		interval.MergedMaxAt = maxAt // 0 unless the line is a sum
		intervals = append(intervals, interval)
	}
	return intervals, nil
}

// decodeInterval is the inverse of appendInterval.
func decodeInterval(decoder *hist.Decoder, line []byte) (Interval, error) {
	l, err := parseLogLine(decoder, line, time.Nanosecond)
	if err != nil {
		return Interval{}, err
	}
	exactMax := toDuration(l.max, time.Millisecond) // the histogram has only a rounded maximum
	if !l.Values.SetMax(int64(exactMax)) {
		return Interval{}, fmt.Errorf("the maximum of %g ms does not match the histogram", l.max)
	}
	step, metric, err := ParseTag(l.Tag)
	return Interval{Step: step, Metric: metric, Start: l.Start, End: l.End, Values: l.Values}, err
}
