package filestore

import (
	"errors"
	"time"
)

// The engine uses the same values.
const (
	flushInterval  = 500 * time.Millisecond
	writeBackBytes = 2 << 20
	flushSpacing   = 4 // small flushes begin this many times their duration apart
)

// flushLoop flushes the log periodically and after each full file, until l.grown is closed. In
// between, it flushes every writeBackBytes, so that reads never queue behind one large flush. If the
// disk is too slow for that, it only has the kernel write them.
func (l *log) flushLoop() {
	ticks := time.Tick(flushInterval)
	var restUntil time.Time
	for {
		// The next put reports the errors of these flushes.
		select {
		case <-ticks:
			_, end := l.state()
			_ = l.flush(end)
		case _, open := <-l.grown:
			if !open {
				return
			}
			segments, end := l.state()
			if began := time.Now(); began.After(restUntil) {
				_ = l.flush(end)
				restUntil = began.Add(flushSpacing * time.Since(began))
				continue
			}
			last := segments[len(segments)-1]
			_ = l.flush(last.start)
			// Leave out the piece that is being appended to, which would be written twice.
			if n := end - end%writeBackBytes - last.start; n > 0 {
				startWriteBack(last.file, n)
			}
		}
	}
}

// flush returns when the log is on the disk up to position. Concurrent calls share their syncs.
func (l *log) flush(position int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.flushed < position && l.failure == nil {
		if l.flushing {
			l.flushDone.Wait()
			continue
		}
		l.flushing = true
		dirty := l.segments[(l.flushed-l.segments[0].start)/l.fileBytes:]
		end := l.end
		l.mu.Unlock()
		var err error
		for _, s := range dirty {
			err = errors.Join(err, syncData(s.file))
		}
		l.mu.Lock()
		l.flushing = false
		l.flushed = end
		l.failure = errors.Join(l.failure, err)
		l.flushDone.Broadcast()
	}
	return l.failure
}

// unflushed returns the number of bytes that are not yet on the disk.
func (l *log) unflushed() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.end - l.flushed
}
