package retention

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Hours is a set of hours of the day.
type Hours [24]bool

// ParseHours parses numbers from 0 to 23 separated by semicolons, such as "02;14". It ignores
// spaces around a number and a trailing semicolon.
func ParseHours(text string) (h Hours, err error) {
	parts := strings.Split(strings.TrimSuffix(strings.TrimSpace(text), ";"), ";")
	for _, part := range parts {
		n, err := strconv.Atoi(strings.TrimSpace(part))
		if err != nil || n < 0 || n > 23 {
			return Hours{}, fmt.Errorf("hours from 0 to 23 separated by semicolons; %q is not such an hour", part)
		}
		h[n] = true
	}
	return h, nil
}

// Contains reports whether the hour of t, in local time, is in the set.
func (h Hours) Contains(t time.Time) bool { return h[t.Local().Hour()] }

// lastEnd returns the latest time, up to now, at which one of the hours has ended. It is the zero
// Time for an empty set.
func (h Hours) lastEnd(now time.Time) time.Time {
	_, offsetSeconds := now.Local().Zone() // not every zone is a whole number of hours from UTC
	offset := time.Duration(offsetSeconds) * time.Second
	end := now.Add(offset).Truncate(time.Hour).Add(-offset)
	for range 2 * len(h) { // two days, because daylight saving time may skip an hour
		if h.Contains(end.Add(-time.Second)) {
			return end
		}
		end = end.Add(-time.Hour)
	}
	return time.Time{}
}
