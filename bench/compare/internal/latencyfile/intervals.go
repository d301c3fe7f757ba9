package latencyfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// keptIntervals is the number of intervals to which a long log is reduced. A plot shows fewer.
const keptIntervals = 500

// readIntervals reads the selected time of an interval log. An incomplete last line is a gap, unless
// it is the only one.
func (f *File) readIntervals(text io.Reader, head []byte) (err error) {
	unit := f.options.Unit
	if match := ycsbOperation.FindSubmatch(head); match != nil && f.options.Tag != Untagged {
		f.Operation, unit = string(match[1]), cmp.Or(unit, time.Microsecond)
		f.HasAllRequests = true // other logs may have corrections for coordinated omission
	}
	var times clock
	var count int64
	var selectedEnd time.Duration
	f.LogHeader, err = result.ScanLog(text, cmp.Or(unit, time.Nanosecond), func(line result.LogLine) error {
		line.Tag = cmp.Or(line.Tag, f.Operation, Untagged)
		in := times.place(line)
		if in.Start < f.options.From || f.options.To > 0 && in.Start >= f.options.To || in.Values.Count() == 0 {
			return nil
		}
		if count += in.Values.Count(); count > hist.MaxCount {
			return fmt.Errorf("got more than %d values", hist.MaxCount)
		}
		tag, failed := cutFailure(line.Tag, f.Operation != "")
		kind := f.kind(tag, ycsbRole(tag), "")
		if failed {
			f.count(kind, Work{Failed: in.Values.Count()})
			return nil
		}
		f.count(kind, Work{Served: in.Values.Count()})
		intervals := append(f.Intervals[line.Tag], in)
		if len(intervals)%(4*keptIntervals) == 0 {
			intervals = result.Coarsen(intervals, in.Start/keptIntervals+1)
		}
		f.Intervals[line.Tag] = intervals
		f.Resolution[line.Tag] = f.Resolution[line.Tag].Coarser(line.Resolution)
		selectedEnd = max(selectedEnd, in.End)
		return nil
	})
	if errors.Is(err, result.ErrTornLog) && times.latest != nil {
		f.note("The last line of %s is incomplete, so that interval is missing.", f.Path)
		f.Gaps = append(f.Gaps, "incomplete")
	} else if err != nil {
		return fmt.Errorf("HdrHistogram interval log: %w", err)
	}
	if times.latest == nil { // the log is empty
		return nil
	}
	if unit == 0 && !f.InNanoseconds {
		return errNoUnit
	}
	f.Operation, _ = cutFailure(f.Operation, true)
	return f.checkTimes(times, selectedEnd)
}

// IsCleanup reports whether f is YCSB's log of closing its clients, which the user has not selected.
func (f *File) IsCleanup() bool { return isCleanup(f.Operation) && f.Operation != f.options.Tag }

// checkTimes removes times that are not true. It is an error if they were used to select a part.
func (f *File) checkTimes(times clock, selectedEnd time.Duration) error {
	if (f.options.From != 0 || f.options.To != 0) && (times.implausible || !times.hasLengths && !times.hasStarts) {
		return errors.New("the intervals do not have a start and a length in seconds; omit --from and --to")
	}
	if times.implausible || !times.hasLengths {
		for _, intervals := range f.Intervals {
			for i, in := range intervals {
				intervals[i] = result.Interval{Values: in.Values}
			}
		}
		return nil
	}
	if intervals := f.Intervals[f.Operation]; intervals != nil && ycsbRole(f.Operation) == Request {
		f.Rate = float64(f.Served) / (selectedEnd - intervals[0].Start + 1).Seconds()
	}
	if f.options.To > 0 && selectedEnd-f.options.To > (f.options.To-f.options.From)/10 {
		f.note("An interval cannot be split, so %s is used up to %v.", f.Path, selectedEnd.Round(time.Millisecond))
	}
	return nil
}

// A clock counts the times of a log from its first interval, and checks that they are plausible.
type clock struct {
	origin time.Duration
	latest map[string]result.LogLine // by tag; nil before the first line

	hasStarts, hasLengths bool // other than 0
	implausible           bool
}

// place returns the interval of a line.
func (c *clock) place(line result.LogLine) result.Interval {
	const longestLog = 10 * 365 * 24 * time.Hour
	if c.latest == nil {
		c.origin, c.latest = line.Start, map[string]result.LogLine{}
	}
	start, length := line.Start-c.origin, line.End-line.Start
	if previous, ok := c.latest[line.Tag]; ok {
		// A length that equals the next start is really an end, and nothing says in which unit.
		step, previousLength := line.Start-previous.Start, previous.End-previous.Start
		isEnd := (previousLength-line.Start).Abs() < step/100 && previousLength > step+step/2
		c.implausible = c.implausible || isEnd
	}
	c.latest[line.Tag] = result.LogLine{Start: line.Start, End: line.End}
	c.implausible = c.implausible || length < 0 || length > longestLog || start.Abs() > longestLog
	c.hasStarts, c.hasLengths = c.hasStarts || start > 0, c.hasLengths || length > 0
	// A later line may start before the first.
	return result.Interval{Start: max(start, 0), End: max(start+length, start, 0), Values: line.Values}
}
