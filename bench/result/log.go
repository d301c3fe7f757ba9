package result

import (
	"bytes"
	"fmt"
	"iter"
	"math"
	"strconv"
	"time"

	"commitlab/bench/hist"
)

// Interval is one line of a histogram log.
type Interval struct {
	Tag        string // empty if the line has no tag
	Start, End time.Time
	Cells      hist.Cells // the recorded values; valid until the next interval is read
}

// Length returns the duration of the interval.
func (i Interval) Length() time.Duration { return i.End.Sub(i.Start) }

// ReadLog iterates over the intervals of a histogram log in file order. It also reads logs written
// by other HdrHistogram tools, with a start time or a base time, if their histograms have the range
// and precision of package hist. A line that cannot be parsed ends the sequence with an error,
// which wraps ErrTorn if the line is an incomplete last line.
//
// The log reader of the HdrHistogram library is not used, because it silently skips lines that it
// cannot parse and truncates timestamps instead of rounding them (1.123 s is read as 1.122 s).
func ReadLog(path string) iter.Seq2[Interval, error] {
	return readLog(nil, path, everyTag)
}

func everyTag(string) bool { return true }

// readLog is like ReadLog, but decodes a histogram only if wanted returns true for its tag.
func readLog(from *zippedRuns, path string, wanted func(tag string) bool) iter.Seq2[Interval, error] {
	return func(yield func(Interval, error) bool) {
		c := logReader{wanted: wanted}
		for l, err := range lines(from, path) {
			if err != nil {
				yield(Interval{}, err)
				return
			}
			switch {
			case len(l.text) == 0, l.text[0] == '"': // the column headings
				continue
			case l.text[0] == '#':
				c.comment(l.text)
				continue
			}
			i, err := c.interval(l.text)
			if err != nil {
				yield(Interval{}, lineError(path, l, err))
				return
			}
			if !yield(i, nil) {
				return
			}
		}
	}
}

// logReader decodes the lines of a histogram log and converts its timestamps to absolute times.
type logReader struct {
	wanted      func(tag string) bool
	decoder     hist.Decoder
	start, base float64 // seconds since the epoch
	hasStart    bool
	hasBase     bool
}

const year = 365 * 24 * 3600.0

func (c *logReader) comment(text []byte) {
	if v, ok := headerSeconds(text, "#[StartTime: "); ok {
		c.start, c.hasStart = v, true
	}
	if v, ok := headerSeconds(text, "#[BaseTime: "); ok {
		c.base, c.hasBase = v, true
	}
}

func headerSeconds(text []byte, prefix string) (float64, bool) {
	rest, ok := bytes.CutPrefix(text, []byte(prefix))
	if !ok {
		return 0, false
	}
	number, _, _ := bytes.Cut(rest, []byte(" "))
	v, err := strconv.ParseFloat(string(number), 64)
	return v, err == nil
}

// interval parses a line of the form "Tag=name,start,length,max,payload". The tag is optional. The
// max field is only for human readers and is ignored.
func (c *logReader) interval(text []byte) (Interval, error) {
	var i Interval
	if rest, ok := bytes.CutPrefix(text, []byte("Tag=")); ok {
		tag, fields, _ := bytes.Cut(rest, []byte(","))
		i.Tag, text = string(tag), fields
	}
	f := bytes.SplitN(text, []byte(","), 4)
	if len(f) != 4 {
		return i, fmt.Errorf("interval has %d fields, want 4: start, length, max, payload", len(f))
	}
	start, err := strconv.ParseFloat(string(f[0]), 64)
	if err != nil {
		return i, fmt.Errorf("interval start: %w", err)
	}
	length, err := strconv.ParseFloat(string(f[1]), 64)
	if err != nil {
		return i, fmt.Errorf("interval length: %w", err)
	}
	if !c.hasBase {
		// By HdrHistogram convention, a timestamp more than a year before the log's start time is
		// relative to that start time.
		if c.hasStart && start < c.start-year {
			c.base = c.start
		}
		c.hasBase = true
	}
	if c.wanted(i.Tag) {
		i.Cells, err = c.decoder.Decode(f[3])
	}
	if err != nil {
		return i, fmt.Errorf("interval payload: %w", err)
	}
	startMs := math.Round(1000 * (start + c.base))
	endMs := math.Round(1000 * (start + c.base + length))
	const maxMs = 1 << 53 // the limit of exact integers in a float64
	if !(math.Abs(startMs) < maxMs && math.Abs(endMs) < maxMs) {
		return i, fmt.Errorf("interval time %s+%s is out of range", f[0], f[1])
	}
	i.Start, i.End = time.UnixMilli(int64(startMs)), time.UnixMilli(int64(endMs))
	return i, nil
}
