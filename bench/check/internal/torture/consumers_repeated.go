package torture

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
)

// Saving a position needs the CPU and the disk, so a child measures its time in ticks that need them
// too. A tick is a sleep of tickInterval and a synced write. A stalled machine then causes no violation.
const (
	tickInterval = 100 * time.Millisecond
	// saveTicks is how long the store may take to save a position, once the consumer has handled the
	// message. The store notes the position within a second, and saves it half a second later.
	saveTicks = 20
	// flushTicks is how far the flushed log may lag without delaying that.
	flushTicks = 3
	// retryTicks are added for a shortage of descriptors, in which a save fails and is repeated.
	retryTicks = 6
	// slowStartTicks is the length of Session.SlowStart.
	slowStartTicks = saveTicks + 8
)

// runClock reports each tick, checks the saved positions, and ends the slow start. It runs until the
// process ends.
func (c *child) runClock(s *engine.Store) {
	for ticks := 0; ; {
		time.Sleep(tickInterval)
		err := fsutil.AppendFile(c.ClockFile, []byte{'.'})
		if isShortageError(err, descriptors) {
			continue
		}
		if err != nil {
			c.reportViolation("cannot write the test's clock: %v", err)
			return
		}
		log := s.Snapshot().CommitLog
		c.report(event{Kind: clockTicked, Appended: log.AppendedOffset, Flushed: log.FlushedOffset})
		if ticks++; ticks == slowStartTicks && c.Session.SlowStart {
			close(c.slowStartOver)
		}
		c.checkSavedAreFlushed(s)
	}
}

// checkSavedAreFlushed checks that no saved position is ahead of the flushed log, or of its
// results. A power failure would show that only if it came at the right moment.
func (c *child) checkSavedAreFlushed(s *engine.Store) {
	saved, _ := savedPositions(c.Image.StoreDir) // fails in a shortage; the parent reads the file too
	flushedEnd := s.Snapshot().CommitLog.FlushedOffset
	for id, relay := range c.relays {
		relay.checkResultsAreFlushed(saved[id], flushedEnd)
	}
	var got engine.GetResult
	for id, next := range saved {
		_ = s.Get(&got, id.Queue.Topic, id.Queue.ID, max(next-1, 0), 1, nil) // the message may have expired
		for _, m := range got.Messages {
			if end := m.PhysicalOffset + int64(m.Size); m.QueueOffset < next && end > flushedEnd {
				c.reportViolation("the saved position %d of %v is past a record that ends at %d, but the log is flushed only up to %d",
					next, id, end, flushedEnd)
			}
		}
	}
}

// A tick holds how far a child had come at a tick of its clock.
type tick struct {
	steps                   int // of all consumers
	appendedEnd, flushedEnd int64
}

// dueSteps returns the steps whose positions the store had to save before the process ended. After
// a clean shutdown, those are all. A flush that is late or has failed delays the saving with it.
func (h *history) dueSteps() (due []step) {
	if h.finishedCleanly {
		return h.steps
	}
	allowed := saveTicks
	if h.Session.Shortage.Resource == descriptors {
		allowed += retryTicks
	}
	inTime := 0 // for how many ticks the flushes have kept up
	for i := range h.ticks {
		if i >= flushTicks && h.ticks[i].flushedEnd < h.ticks[i-flushTicks].appendedEnd {
			inTime = 0
		} else if inTime++; inTime > allowed {
			due = h.steps[:h.ticks[i-allowed].steps]
		}
	}
	return due
}

// compareSaved checks that the consumers will repeat only recent messages after a session. before
// holds positions that it cannot have lost, and after the saved positions at its end.
func compareSaved(v *violations, counts *Checks, h *history, before, after positions) {
	for id, want := range before {
		if next := after[id]; next < want {
			v.failf("%v has moved back from offset %d to %d", id, want, next)
		}
	}
	due := make(positions)
	for _, s := range h.dueSteps() {
		due[s.Consumer] = s.Next
		if !h.finishedCleanly {
			counts.SavedInTime++
		}
	}
	for id, want := range due {
		if next := after[id]; next < want {
			v.failf("%v will repeat too much: its saved position is %d, but %d had to be saved", id, next, want)
		}
	}
	for _, s := range h.steps {
		if s.Kind == handled && s.Next > after[s.Consumer] {
			counts.Unsaved++
		}
	}
}

// tearPositions makes the file of positions look as if power had failed in an append, which
// the simulated failures seldom do.
func tearPositions(dir string) (torn bool, err error) {
	path := enginetest.Layout(dir).ConsumersPath()
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !bytes.HasSuffix(content, []byte("\n")) {
		return false, nil // there is nothing to append to, or it is already torn
	}
	return true, errors.Join(err, fsutil.AppendFile(path, []byte(`{"positions":[{"na`)))
}
