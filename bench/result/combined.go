package result

import (
	"bufio"
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"time"

	"commitlab/bench/result/hist"
)

// A day's log has gigabytes of histograms, which take a minute to decode. A long log therefore also
// has their sums, in comments that other tools ignore:
//
//	#Combined: LINES PEAK_NS Tag=step1.append,…
//
// Such a comment stands for the last LINES lines of its tag, which Read then skips. It loses
// neither a value nor the time of the maximum.
const (
	combinedPrefix = "#Combined: "
	combineAfter   = 10 * time.Minute
	// A sum that starts at the time t of a run is at most t/sumLengthDivisor long. That is at
	// most about two pixels of a chart, whenever the run ends.
	sumLengthDivisor = 200
)

// An intervalEncoder encodes the intervals of one log, and their sums. The zero value is ready to
// use.
type intervalEncoder struct {
	histograms hist.Encoder
	sums       map[Metric]*intervalSum
}

// An intervalSum combines successive intervals of one step and metric.
type intervalSum struct {
	Interval
	lineCount int
}

// encode returns a log line for each interval that has values.
//
// A long log is slow to decode. From the time combineAfter on, encode therefore also merges
// successive intervals of each metric into a sum, which e keeps between calls. A complete sum is
// written as a #Combined comment, which a reader can decode instead of the individual lines.
func (e *intervalEncoder) encode(intervals []Interval) (text []byte) {
	for _, interval := range intervals {
		if interval.Values.Count() == 0 {
			continue
		}
		// Deletions are not summed: they are few, and the report shows the length of each.
		if interval.Start >= combineAfter && interval.Metric != Destroy {
			sum := e.sumOf(interval.Metric)
			if sum.endsBefore(interval) {
				text = fmt.Appendf(text, "%s%d %d ", combinedPrefix, sum.lineCount, sum.MergedMaxAt)
				text = appendInterval(text, &e.histograms, sum.Interval)
				sum.lineCount = 0 // starts a new sum
			}
			sum.add(interval)
		}
		text = appendInterval(text, &e.histograms, interval)
	}
	return text
}

// sumOf returns the running sum of a metric, which it creates on first use.
func (e *intervalEncoder) sumOf(m Metric) *intervalSum {
	if e.sums == nil {
		e.sums = map[Metric]*intervalSum{}
	}
	if e.sums[m] == nil {
		e.sums[m] = &intervalSum{Interval: Interval{Metric: m, Values: new(hist.Dist)}}
	}
	return e.sums[m]
}

// endsBefore reports whether next must start a new sum, because it belongs to another step or would
// make s cover too much time.
func (s *intervalSum) endsBefore(next Interval) bool {
	if s.lineCount == 0 {
		return false // s is empty, so next becomes its first interval
	}
	// The limit grows during a run: it is 3 s after 10 minutes, and 18 s after an hour.
	maxLength := s.Start / sumLengthDivisor
	tooLong := next.End-s.Start > maxLength
	return next.Step != s.Step || tooLong
}

// add merges an interval into the sum, and keeps track of the time of the maximum. If s.lineCount
// is 0, the interval starts a new sum.
func (s *intervalSum) add(in Interval) {
	if s.lineCount == 0 {
		s.Step, s.Start = in.Step, in.Start
		s.Values.Reset()
	}
	if s.lineCount == 0 || in.Values.Max() > s.Values.Max() {
		s.MergedMaxAt = in.MaxAt()
	}
	s.End = in.End
	s.Values.Add(in.Values)
	s.lineCount++
}

// Coarsen merges the successive intervals of one metric that start in the same period of the given
// length. It loses neither a value nor the time of a maximum.
func Coarsen(intervals []Interval, period time.Duration) (merged []Interval) {
	sum := intervalSum{Interval: Interval{Values: new(hist.Dist)}}
	for i, in := range intervals {
		sum.add(in)
		if i+1 == len(intervals) || intervals[i+1].Start/period != sum.Start/period {
			done := sum.Interval
			done.Metric, done.Values = in.Metric, sum.Values.Clone()
			merged = append(merged, done)
			sum.lineCount = 0
		}
	}
	return merged
}

// cutCombined splits a comment "#Combined: LINES PEAK_NS REST" into its three parts. Any other line
// is returned whole as rest, with a lineCount of 0.
func cutCombined(line []byte) (lineCount int, maxAt time.Duration, rest []byte) {
	rest, found := bytes.CutPrefix(line, []byte(combinedPrefix))
	if !found {
		return 0, 0, line
	}
	linesField, rest, _ := bytes.Cut(rest, []byte(" "))
	peakField, rest, _ := bytes.Cut(rest, []byte(" "))
	lineCount, linesErr := strconv.Atoi(string(linesField))
	peakNs, peakErr := strconv.ParseInt(string(peakField), 10, 64)
	if linesErr != nil || peakErr != nil || lineCount < 1 {
		return 0, 0, line
	}
	return lineCount, time.Duration(peakNs), rest
}

// readCondensed reads a latency log, and shortens it for faster decoding. A #Combined comment holds
// the merged histogram of several earlier lines, so it replaces them in text. size and crc describe
// the original file.
func readCondensed(path string) (text []byte, size int, crc uint32, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, 0, err
	}
	defer f.Close()
	log := bufio.NewReaderSize(f, 256<<10)
	c := condenser{unsummedLines: map[string][]int{}}
	for {
		line, err := log.ReadBytes('\n')
		atEnd := err == io.EOF // line still holds any text after the last newline
		if err != nil && !atEnd {
			return nil, 0, 0, err
		}
		size += len(line)
		crc = crc32.Update(crc, crc32.IEEETable, line)
		c.add(line)
		if atEnd {
			return bytes.Join(c.lines, nil), size, crc, nil
		}
	}
}

// A condenser collects the lines of a log. A sum takes the place of the first of its lines, which
// keeps the intervals in order. The others become empty, which keeps the line numbers.
type condenser struct {
	lines         [][]byte
	unsummedLines map[string][]int // for each tag, the indexes of its lines since the last sum
}

var emptyLine = []byte("\n")

// add appends the next line of a log to c.lines. The exception is a sum: a #Combined comment with
// the merged histogram of earlier lines. A completely written sum replaces those lines instead.
func (c *condenser) add(line []byte) {
	summedLines, _, rest := cutCombined(line)
	tag, _, _ := bytes.Cut(rest, []byte(",")) // such as "Tag=step1.append"
	isSum := summedLines > 0
	if isSum && !isTorn(line) {
		c.replaceWithSum(string(tag), summedLines, line)
		c.lines = append(c.lines, emptyLine) // keeps the numbers of the later lines
		return
	}
	isSingleInterval := !isSum && bytes.HasPrefix(tag, []byte("Tag="))
	if isSingleInterval { // remember its index, because a later sum may replace it
		c.unsummedLines[string(tag)] = append(c.unsummedLines[string(tag)], len(c.lines))
	}
	c.lines = append(c.lines, line)
}

// replaceWithSum replaces the last count lines of a tag with sum, the line that combines their
// histograms. The first line becomes sum, and the others become empty. It does nothing if the tag
// has fewer than count unsummed lines.
func (c *condenser) replaceWithSum(tag string, count int, sum []byte) {
	indexes := c.unsummedLines[tag]
	if count > len(indexes) {
		return
	}
	summedIndexes := indexes[len(indexes)-count:]
	c.lines[summedIndexes[0]] = sum
	for _, i := range summedIndexes[1:] {
		c.lines[i] = emptyLine
	}
	c.unsummedLines[tag] = indexes[:0] // the next sum can replace only later lines
}

// isTorn reports whether a line was only partly written. A kill can leave a line without its
// newline, and a power failure can leave zero bytes.
func isTorn(line []byte) bool {
	return !bytes.HasSuffix(line, []byte("\n")) || bytes.IndexByte(line, 0) >= 0
}
