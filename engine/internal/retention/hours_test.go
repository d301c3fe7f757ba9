package retention

import (
	"testing"
	"time"
)

// The test changes the local time zone, so it must not be parallel.
func TestDueFiles_WaitsOnlyForTheFirstDeletionHourAfterExpiry(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	for _, offsetMinutes := range []int{0, -480, 345} {
		time.Local = time.FixedZone("test", offsetMinutes*60)
		at := func(day, hour, minute int) time.Time { return time.Date(2030, 3, day, hour, minute, 0, 0, time.Local) }
		for _, c := range []struct {
			expired, now time.Time
			due          bool
		}{
			{at(1, 3, 0), at(1, 3, 59), false},
			{at(1, 3, 0), at(1, 4, 0), true},
			{at(1, 3, 0), at(1, 12, 0), true},
			{at(1, 4, 59), at(1, 5, 0), true},
			{at(1, 5, 1), at(1, 5, 50), false},
			{at(1, 5, 1), at(2, 3, 59), false},
			{at(1, 5, 1), at(2, 5, 0), true},
			{at(1, 5, 1), at(30, 3, 0), true},
			{at(1, 13, 0), at(1, 12, 0), false},
		} {
			s := State{Now: c.now, Files: same(c.expired, 2, defaults.FileReserved), DeletableBelow: unlimitedBytes}
			if due := len(defaults.DueFiles(s)) > 0; due != c.due {
				t.Errorf("expired at %v: due at %v is %v, want %v", c.expired, c.now, due, c.due)
			}
		}
	}
}
