package retention

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// hours are hours of the day.
type Hours [24]bool

// parseHours reads numbers from 0 to 23 separated by semicolons, such as "02;14".
// Spaces around a number and an empty part at the end do not matter.
func ParseHours(text string) (h Hours, err error) {
	parts := strings.Split(strings.TrimSuffix(strings.TrimSpace(text), ";"), ";")
	for _, part := range parts {
		n, err := strconv.Atoi(strings.TrimSpace(part))
		if err != nil || n < 0 || n > 23 {
			return Hours{}, fmt.Errorf("hours from 0 to 23 separated by semicolons; %q is none", part)
		}
		h[n] = true
	}
	return h, nil
}

// include reports whether the local hour of t is one of them.
func (h Hours) Contains(t time.Time) bool { return h[t.Local().Hour()] }
