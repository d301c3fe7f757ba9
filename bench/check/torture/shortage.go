package torture

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"syscall"
	"time"

	"commitlab/engine"
	"commitlab/engine/mmap/mmaptest"
)

// A Shortage is a period in which the store cannot get a resource. The zero value means none.
type Shortage struct {
	Of        Resource `json:"of"`
	AfterAcks int      `json:"afterAcks"` // acknowledged puts before the shortage begins
	Ms        int      `json:"ms"`        // duration in milliseconds
}

// A Resource is something that the store can run short of.
type Resource string

const (
	descriptors Resource = "descriptors"
	space       Resource = "space"
)

// deletedAfterShortage is a condition that appears in the summary.
const deletedAfterShortage = "log file deleted during or after a shortage"

// planShortage returns a shortage for half of the sessions that put messages. A session that
// records or simulates its disk needs descriptors for that, so it is only ever short of space.
func planShortage(rng *rand.Rand, s Session, realDisk bool) Shortage {
	if s.InOpen || rng.IntN(2) == 0 {
		return Shortage{}
	}
	plan := Shortage{Of: space, AfterAcks: rng.IntN(1 + s.Acks/2), Ms: 30 + rng.IntN(200)}
	if realDisk && rng.IntN(3) > 0 {
		plan.Of = descriptors
	}
	return plan
}

// endureShortage causes the planned shortage while the writers run, ends it, and checks that the
// store resumes all its work.
func (c *child) endureShortage(s *engine.Store) {
	defer close(c.resumed)
	plan := c.Session.Shortage
	if plan.Of == "" {
		return
	}
	for c.acks.Load() < int64(plan.AfterAcks) {
		time.Sleep(shortPause)
	}
	logStart := s.Snapshot().CommitLog.MinOffset
	if err := c.causeShortage(plan); err != nil {
		c.violation("cannot cause a shortage of %s: %v", plan.Of, err)
		return
	}
	time.Sleep(retryDelay)
	if err := c.waitUntilResumed(s); err != nil {
		c.violation("%v after a shortage of %s ended: %v", resumeTimeout, plan.Of, err)
		return
	}
	c.note("shortage of "+string(plan.Of), true)
	c.note(deletedAfterShortage, s.Snapshot().CommitLog.MinOffset > logStart)
}

// causeShortage withholds the resource for the planned time.
func (c *child) causeShortage(plan Shortage) error {
	end, err := c.beginShortage(plan.Of)
	if err != nil {
		return err
	}
	// A large log has so much space in reserve that a short shortage would go unnoticed.
	for c.Large && !c.starved.Load() && c.acks.Load() < int64(c.Session.Acks) {
		time.Sleep(shortPause)
	}
	time.Sleep(time.Duration(plan.Ms) * time.Millisecond)
	return end()
}

// waitUntilResumed polls checkResumed for up to resumeTimeout, and returns its last result.
func (c *child) waitUntilResumed(s *engine.Store) error {
	deadline := time.Now().Add(resumeTimeout)
	for {
		err := c.checkResumed(s)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(5 * time.Millisecond)
	}
}

const (
	// retryDelay covers the 100 ms for which the store repeats the error of a log file that it could
	// not create, before it tries again.
	retryDelay = 200 * time.Millisecond
	// resumeTimeout is how long the store may take to resume its work after a shortage.
	resumeTimeout = 20 * time.Second
)

// beginShortage withholds a resource from the store until end is called.
func (c *child) beginShortage(of Resource) (end func() error, err error) {
	if of == space {
		c.setRule(c.noSpaceAtAll())
		end = func() error {
			c.setRule(allowAll)
			return nil
		}
		return end, nil
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return nil, err
	}
	end = func() error { return syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit) }
	return end, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 0, Max: limit.Max})
}

// noSpaceAtAll returns the fault rule for a disk that another program has filled. Besides
// allocations, the writes of queue entries fail, and so does syncfs, which also reports the errors
// of that other program.
func (c *child) noSpaceAtAll() mmaptest.Rule {
	full := diskFull(math.MaxInt, c.writesNeedSpace(), &c.noSpace)
	return func(op mmaptest.Op, path string) error {
		writesQueue := op == mmaptest.OpWrite && strings.Contains(path, "consumequeue")
		if op == mmaptest.OpSyncFS || writesQueue {
			return syscall.ENOSPC
		}
		return full(op, path)
	}
}

// checkResumed returns an error unless puts, flush, dispatch and retention have all caught up.
func (c *child) checkResumed(s *engine.Store) error {
	if acks := c.acks.Load(); acks < int64(c.Session.Acks) {
		return fmt.Errorf("only %d of %d puts are acknowledged", acks, c.Session.Acks)
	}
	if err := s.Flush(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	snap := s.Snapshot()
	log := snap.CommitLog
	switch {
	case len(snap.Quarantined) > 0:
		return fmt.Errorf("still quarantined: %v", snap.Quarantined)
	case snap.DispatchedOffset < log.AppendedOffset:
		return fmt.Errorf("dispatch is at log offset %d, but the log ends at %d",
			snap.DispatchedOffset, log.AppendedOffset)
	case c.MaxLogBytes > 0 && log.AppendedOffset-log.MinOffset > c.MaxLogBytes:
		return fmt.Errorf("the log covers [%d, %d), but maxLogBytes is %d",
			log.MinOffset, log.AppendedOffset, c.MaxLogBytes)
	}
	return nil
}

// isShort reports whether the planned shortage may still make calls fail.
func (c *child) isShort() bool {
	select {
	case <-c.resumed:
		return false
	default:
		return c.Session.Shortage.Of != ""
	}
}

// causedBy reports whether err is the error of a call that could not get the resource.
func causedBy(err error, of Resource) bool {
	if of == descriptors {
		return errors.Is(err, syscall.EMFILE)
	}
	return errors.Is(err, engine.ErrDiskFull)
}
