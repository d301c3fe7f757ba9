package retention

import "time"

// A program may never stay open for the hour after which a Clock trusts the system time. While that
// distrust keeps an expired file, the Cleaner therefore saves the system time as a mark. An Open at
// least an hour later trusts the time of the mark, because the clock has not gone back since.

// startClock initializes the clock from which retention computes the age of files.
func (c *Cleaner) startClock(now time.Time) {
	c.clockMark = c.cfg.Dir.LoadClockMark()
	latestMs := now.UnixMilli() // later store times are not trusted
	var trustedMs int64
	switch {
	case c.clockMark.IsZero():
	case now.Sub(c.clockMark) >= trustJumpAfter:
		trustedMs = c.clockMark.UnixMilli()
		c.clockMark = time.Time{} // it has served, and may be replaced
	default: // the last run may have stamped its records with a wrong time
		latestMs = min(latestMs, c.clockMark.Add(-jumpThreshold).UnixMilli())
	}
	for _, ms := range c.cfg.StoreTimesMs {
		if ms <= latestMs {
			trustedMs = max(trustedMs, ms)
		}
	}
	c.createdAt = now
	if trustedMs == 0 { // no usable store time, so the wall clock is trusted
		return
	}
	c.downtimeUnreported = c.clock.Start(time.UnixMilli(trustedMs), now, 0)
}

// noteUntrustedTime saves a mark if the oldest file has expired only by a system time that is not
// trusted yet. It also logs, once, that files are kept for this reason after Open. The caller holds
// the lock.
func (c *Cleaner) noteUntrustedTime(state State) {
	c.dropFutureMark(state.Now)
	if state.UntrustedJump == 0 || len(state.Files) < MinLogFiles {
		return
	}
	trustedNow := state.Now.Add(-state.UntrustedJump)
	if c.hasExpired(state, trustedNow) || !c.hasExpired(state, state.Now) {
		return
	}
	if c.clockMark.IsZero() {
		c.saveClockMark(state.Now)
	}
	if c.downtimeUnreported {
		c.downtimeUnreported = false
		c.cfg.Logger.Info("commit log files that expired while the store was closed or idle are kept for an hour, as a precaution against a wrong system time",
			"firstFile", state.Files[0].Path, "now", state.Now, "untilThen", trustedNow)
	}
}

// hasExpired reports whether the oldest file is past the retention time if the time is now.
func (c *Cleaner) hasExpired(state State, now time.Time) bool {
	newest, _ := newestRecordTime(state.Files, 0, now)
	return c.cfg.Policy.isExpired(now.Sub(newest))
}

// dropFutureMark removes the mark if the clock has been set back since, which shows that it was
// wrong. The caller holds the lock.
func (c *Cleaner) dropFutureMark(now time.Time) {
	if c.clockMark.Sub(now) > jumpThreshold {
		c.saveClockMark(time.Time{})
	}
}

// saveClockMark saves a mark, or removes it if t is zero. After a failure, the next pass tries again.
func (c *Cleaner) saveClockMark(t time.Time) {
	if err := c.cfg.Dir.SaveClockMark(t); err != nil {
		c.cfg.Logger.Warn("retention cannot save what it knows about the system time", "err", err)
		return
	}
	c.clockMark = t.Round(0) // without the monotonic reading, which would hide a change of the clock
}
