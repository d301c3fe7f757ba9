package result

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"time"

	"commitlab/bench/result/hist"
)

// ParseList parses a text with one latency per line, as a multiple of unit. It ignores empty lines
// and lines that start with #. A list has no times, so it becomes one interval of length 0.
func ParseList(text []byte, unit time.Duration) (LogLine, error) {
	// Whole numbers are taken to be rounded to the unit.
	l := LogLine{Values: new(hist.Dist), Resolution: hist.Resolution{Relative: hist.Rounding, SmallestNs: float64(unit)}}
	lineNumber := 0
	for raw := range bytes.Lines(text) {
		lineNumber++
		line := bytes.TrimSpace(raw)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		value, err := strconv.ParseFloat(string(line), 64)
		inRange := value >= 0 && value*float64(unit) < math.MaxInt64 // false for NaN
		if err != nil || !inRange {
			return l, fmt.Errorf("line %d: got %.20q, want one latency as a number of 0 or more, without its unit",
				lineNumber, line)
		}
		if value > 0 && value*float64(unit) < 1 {
			return l, fmt.Errorf("line %d: %s times %v is less than a nanosecond, so the unit is wrong", lineNumber, line, unit)
		}
		if value != math.Trunc(value) {
			l.Resolution.SmallestNs = 1
		}
		l.Values.Record(int64(toDuration(value, unit)), 1)
	}
	return l, nil
}
