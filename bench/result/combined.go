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
	combinedComment = "#Combined: "
	combineFrom     = 10 * time.Minute
	// A sum covers at most the time before it divided by timeResolution. That is about two pixels
	// of a chart, whenever the run ends.
	timeResolution = 200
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
	lines int
}

// encode returns the next lines of the log.
func (e *intervalEncoder) encode(intervals []Interval) (text []byte) {
	for _, in := range intervals {
		if in.Values.Count() == 0 {
			continue
		}
		// Deletions are few, and each is shown with its own length.
		if in.Start >= combineFrom && in.Metric != Destroy {
			sum := e.sumOf(in.Metric)
			if sum.endsBefore(in) {
				text = fmt.Appendf(text, "%s%d %d ", combinedComment, sum.lines, sum.Peak)
				text = appendInterval(text, &e.histograms, sum.Interval)
				sum.lines = 0
			}
			sum.add(in)
		}
		text = appendInterval(text, &e.histograms, in)
	}
	return text
}

func (e *intervalEncoder) sumOf(m Metric) *intervalSum {
	if e.sums == nil {
		e.sums = map[Metric]*intervalSum{}
	}
	if e.sums[m] == nil {
		e.sums[m] = &intervalSum{Interval: Interval{Metric: m, Values: new(hist.Dist)}}
	}
	return e.sums[m]
}

func (s *intervalSum) endsBefore(next Interval) bool {
	if s.lines == 0 {
		return false
	}
	tooLong := next.End-s.Start > s.Start/timeResolution
	return next.Step != s.Step || tooLong
}

func (s *intervalSum) add(in Interval) {
	if s.lines == 0 {
		s.Step, s.Start = in.Step, in.Start
		s.Values.Reset()
	}
	if s.lines == 0 || in.Values.Max() > s.Values.Max() {
		s.Peak = in.MaxAt()
	}
	s.End = in.End
	s.Values.Add(in.Values)
	s.lines++
}

// cutCombined splits a comment with a sum. Any other line is returned as rest, with 0 lines.
func cutCombined(line []byte) (lines int, peak time.Duration, rest []byte) {
	rest, found := bytes.CutPrefix(line, []byte(combinedComment))
	if !found {
		return 0, 0, line
	}
	linesField, rest, _ := bytes.Cut(rest, []byte(" "))
	peakField, rest, _ := bytes.Cut(rest, []byte(" "))
	lines, linesErr := strconv.Atoi(string(linesField))
	peakNs, peakErr := strconv.ParseInt(string(peakField), 10, 64)
	if linesErr != nil || peakErr != nil || lines < 1 {
		return 0, 0, line
	}
	return lines, time.Duration(peakNs), rest
}

// readCondensed returns the text of a log in which the sums have replaced their lines, and the size
// and checksum of the whole file.
func readCondensed(path string) (text []byte, size int, crc uint32, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, 0, err
	}
	defer f.Close()
	log := bufio.NewReaderSize(f, 256<<10)
	c := condenser{replaceable: map[string][]int{}}
	for err == nil {
		var line []byte
		line, err = log.ReadBytes('\n')
		size += len(line)
		crc = crc32.Update(crc, crc32.IEEETable, line)
		c.add(line)
	}
	if err != io.EOF {
		return nil, 0, 0, err
	}
	return bytes.Join(c.lines, nil), size, crc, nil
}

// A condenser collects the lines of a log. A sum takes the place of the first of its lines, which
// keeps the intervals in order. The others become empty, which keeps the line numbers.
type condenser struct {
	lines       [][]byte
	replaceable map[string][]int // for each tag, the indexes of its lines since the last sum
}

var emptyLine = []byte("\n")

func (c *condenser) add(line []byte) {
	count, _, rest := cutCombined(line)
	tag, _, _ := bytes.Cut(rest, []byte(","))
	isSum := count > 0
	if isSum && !isTorn(line) {
		c.replace(string(tag), count, line)
		c.lines = append(c.lines, emptyLine)
		return
	}
	if !isSum && bytes.HasPrefix(tag, []byte("Tag=")) {
		c.replaceable[string(tag)] = append(c.replaceable[string(tag)], len(c.lines))
	}
	c.lines = append(c.lines, line)
}

// replace puts a sum in place of the last count lines of its tag, unless some of them are lost.
func (c *condenser) replace(tag string, count int, sum []byte) {
	indexes := c.replaceable[tag]
	if count > len(indexes) {
		return
	}
	replaced := indexes[len(indexes)-count:]
	c.lines[replaced[0]] = sum
	for _, i := range replaced[1:] {
		c.lines[i] = emptyLine
	}
	c.replaceable[tag] = indexes[:0]
}

// isTorn reports whether a kill or a power failure has left only a part of a line.
func isTorn(line []byte) bool {
	return !bytes.HasSuffix(line, emptyLine) || bytes.IndexByte(line, 0) >= 0
}
