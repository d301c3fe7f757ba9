package retention

import (
	"testing"
	"time"
)

// A jump of the wall clock must not expire all files at once. The clock accepts a forward jump
// after an hour, and a backward jump immediately.
func TestClock_FollowsAForwardStepAfterAnHour(t *testing.T) {
	var c Clock
	// at reads the clock after the given time has passed, with the wall clock set forward by step.
	// It returns how far the clock lags behind the wall clock.
	at := func(passed, step time.Duration) (lag time.Duration, stepped bool) {
		wall := four.Add(passed + step)
		now, stepped := c.TrustedTime(wall, passed)
		return wall.Sub(now), stepped
	}
	for _, s := range []struct {
		passed, step, lag time.Duration
		stepped           bool
	}{
		{0, 0, 0, false},
		{time.Minute, time.Second, 0, false}, // a small correction is not a jump
		{2 * time.Minute, 1000 * hour, 1000*hour - time.Second, true},
		{30 * time.Minute, 1000 * hour, 1000*hour - time.Second, false},
		{61 * time.Minute, 1000 * hour, 1000*hour - time.Second, false},
		{63 * time.Minute, 1000 * hour, 0, false}, // the jump has lasted an hour
		{64 * time.Minute, 2000 * hour, 1000 * hour, true},
		{65 * time.Minute, 1000 * hour, 0, false}, // the wall clock is set back again
		{66 * time.Minute, -5 * hour, 0, false},
	} {
		if lag, stepped := at(s.passed, s.step); lag != s.lag || stepped != s.stepped {
			t.Errorf("after %v with the wall clock set forward by %v: lag %v, stepped %v; want %v, %v",
				s.passed, s.step, lag, stepped, s.lag, s.stepped)
		}
	}
}

// The wall clock may already be wrong when the store is opened, so the time since the newest record
// is treated as a forward jump.
func TestClock_TreatsIdleTimeBeforeOpenAsAStep(t *testing.T) {
	const years = 20_000 * hour
	for name, c := range map[string]struct {
		idle    time.Duration // wall clock time from the newest record to Open
		stepped bool
		later   time.Duration // time from Open until the clock is read
		set     time.Duration // change of the wall clock during that time
		lag     time.Duration // expected lag behind the wall clock
	}{
		"opened again soon":      {30 * time.Second, false, time.Minute, 0, 0},
		"idle for days":          {100 * hour, true, 59 * time.Minute, 0, 100 * hour},
		"idle for days, later":   {100 * hour, true, 61 * time.Minute, 0, 0},
		"years ahead, set back":  {years + hour, true, time.Minute, -years, hour},
		"record from the future": {-hour, false, time.Minute, 0, 0},
		"set forward later":      {100 * hour, true, 30 * time.Minute, 5 * hour, 105 * hour},
	} {
		var clock Clock
		const opened = 3 * time.Second // monotonic clock reading at Open
		if stepped := clock.Start(four.Add(-c.idle), four, opened); stepped != c.stepped {
			t.Errorf("%s: Start returned %v", name, stepped)
		}
		wall := four.Add(c.later + c.set)
		now, _ := clock.TrustedTime(wall, opened+c.later)
		if lag := wall.Sub(now); lag != c.lag {
			t.Errorf("%s: the clock lags by %v, want %v", name, lag, c.lag)
		}
	}
}
