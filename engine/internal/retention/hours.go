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
