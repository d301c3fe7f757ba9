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

// Interval is one line of an HdrHistogram log: the latencies of one metric during one reporting
// interval.
type Interval struct {
	Tag        string // empty if the line has no tag
	Start, End time.Time
	Cells      hist.Cells // the recorded values; valid until the next interval is read
}

// Length returns the duration of the interval.
func (i Interval) Length() time.Duration { return i.End.Sub(i.Start) }

// ReadLog iterates over the intervals of an HdrHistogram log in file order. Its histograms must
// have the range and precision of package hist; for other logs, see ReadForeignLog. A line that
// cannot be parsed ends the sequence with an error. If it is an incomplete last line, the error
// wraps ErrTorn.
//
// The HdrHistogram library's own reader is not used, because it silently skips bad lines and
// truncates timestamps (1.123 s is read as 1.122 s).
func ReadLog(path string) iter.Seq2[Interval, error] {
	return readLog(nil, path, everyTag)
}

func everyTag(string) bool { return true }

// readLog is like ReadLog, but decodes only the histograms whose names the given filter function
// accepts.
func readLog(from *zippedRuns, path string, wanted func(tag string) bool) iter.Seq2[Interval, error] {
	return func(yield func(Interval, error) bool) {
		var decoder hist.Decoder
		scanLog(from, path, func(tag string, encoded []byte) (hist.Cells, error) {
			if !wanted(tag) {
				return nil, nil
			}
			return decoder.Decode(encoded)
		})(yield)
	}
}

// decodeFunc turns the encoded histogram of a log line into Interval.Cells.
type decodeFunc func(tag string, encoded []byte) (hist.Cells, error)

// scanLog is like ReadLog, but leaves the decoding of each histogram to the given function.
func scanLog(from *zippedRuns, path string, decode decodeFunc) iter.Seq2[Interval, error] {
	return func(yield func(Interval, error) bool) {
		c := logReader{decode: decode}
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
	decode      decodeFunc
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
		return i, fmt.Errorf("parse the interval's start time: %w", err)
	}
	length, err := strconv.ParseFloat(string(f[1]), 64)
	if err != nil {
		return i, fmt.Errorf("parse the interval's length: %w", err)
	}
	if !c.hasBase {
		// By HdrHistogram convention, a timestamp more than a year before the log's start time is
		// relative to that start time.
		if c.hasStart && start < c.start-year {
			c.base = c.start
		}
		c.hasBase = true
	}
	if i.Cells, err = c.decode(i.Tag, f[3]); err != nil {
		return i, fmt.Errorf("decode the interval's histogram: %w", err)
	}
	startMs := math.Round(1000 * (start + c.base))
	endMs := math.Round(1000 * (start + c.base + length))
	const maxMs = 1 << 53 // the limit of exact integers in a float64
	if !(math.Abs(startMs) < maxMs && math.Abs(endMs) < maxMs) {
		return i, fmt.Errorf("the interval's start time (%s) or length (%s) is out of range", f[0], f[1])
	}
	i.Start, i.End = time.UnixMilli(int64(startMs)), time.UnixMilli(int64(endMs))
	return i, nil
}
