package retention

import (
	"testing"
	"time"
)

// A step of the wall clock must not make all files expire at once. What looks like
// one is followed an hour later, a step back at once.
func TestClock_FollowsAForwardStepAfterAnHour(t *testing.T) {
	var c Clock
	// at is what the clock shows after so much has passed, while the wall clock is set
	// forward by step: how far behind the wall it stays.
	at := func(passed, step time.Duration) (lag time.Duration, stepped bool) {
		wall := four.Add(passed + step)
		now, stepped := c.At(wall, passed)
		return wall.Sub(now), stepped
	}
	for _, s := range []struct {
		passed, step, lag time.Duration
		stepped           bool
	}{
		{0, 0, 0, false},
		{time.Minute, time.Second, 0, false}, // corrections are no steps
		{2 * time.Minute, 1000 * hour, 1000*hour - time.Second, true},
		{30 * time.Minute, 1000 * hour, 1000*hour - time.Second, false},
		{61 * time.Minute, 1000 * hour, 1000*hour - time.Second, false},
		{63 * time.Minute, 1000 * hour, 0, false}, // it has lasted
		{64 * time.Minute, 2000 * hour, 1000 * hour, true},
		{65 * time.Minute, 1000 * hour, 0, false}, // set back again
		{66 * time.Minute, -5 * hour, 0, false},
	} {
		if lag, stepped := at(s.passed, s.step); lag != s.lag || stepped != s.stepped {
			t.Errorf("after %v, set by %v: %v behind the wall clock, stepped %v; want %v, %v", s.passed, s.step, lag, stepped, s.lag, s.stepped)
		}
	}
}

// A clock that was wrong already when the store was opened was believed. The time since
// the newest record is a step that has to last, too.
func TestClock_TreatsIdleTimeBeforeOpenAsAStep(t *testing.T) {
	const years = 20_000 * hour
	for name, c := range map[string]struct {
		idle    time.Duration // from the newest record to Open, by the wall clock
		stepped bool
		later   time.Duration // the next look
		set     time.Duration // by how much the clock was set meanwhile
		lag     time.Duration // the wall clock, then
	}{
		"opened again soon":      {30 * time.Second, false, time.Minute, 0, 0},
		"idle for days":          {100 * hour, true, 59 * time.Minute, 0, 100 * hour},
		"idle for days, later":   {100 * hour, true, 61 * time.Minute, 0, 0},
		"years ahead, set back":  {years + hour, true, time.Minute, -years, hour},
		"record from the future": {-hour, false, time.Minute, 0, 0},
		"set forward later":      {100 * hour, true, 30 * time.Minute, 5 * hour, 105 * hour},
	} {
		var clock Clock
		const opened = 3 * time.Second // of the monotonic clock
		if stepped := clock.Start(four.Add(-c.idle), four, opened); stepped != c.stepped {
			t.Errorf("%s: begin says stepped %v", name, stepped)
		}
		wall := four.Add(c.later + c.set)
		now, _ := clock.At(wall, opened+c.later)
		if lag := wall.Sub(now); lag != c.lag {
			t.Errorf("%s: %v behind the wall clock, want %v", name, lag, c.lag)
		}
	}
}
