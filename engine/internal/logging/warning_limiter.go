package logging

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// One cause, such as a full disk, can produce the same warning for each of thousands of queues. The
// store logs a warning WarningBurst times per warningPeriod. It counts the further ones and logs
// their number in one line, with the next such warning after the period or when the store closes.
const (
	WarningBurst  = 10
	warningPeriod = time.Minute
)

// A WarningLimiter is a slog.Handler that limits the warnings with the same message.
type WarningLimiter struct {
	slog.Handler

	mu   sync.Mutex
	seen map[string]*repeats // by message; guarded by mu
}

// repeats counts the occurrences of one warning in the current period.
type repeats struct {
	periodStart time.Time
	count       int
	lastOmitted slog.Record
}

// NewWarningLimiter returns a WarningLimiter that passes messages on to h.
func NewWarningLimiter(h slog.Handler) *WarningLimiter {
	return &WarningLimiter{Handler: h, seen: make(map[string]*repeats)}
}

// Handle implements slog.Handler. It drops a warning that has exceeded its limit for the period,
// and passes on all other messages.
func (l *WarningLimiter) Handle(ctx context.Context, r slog.Record) error {
	if r.Level != slog.LevelWarn {
		return l.Handler.Handle(ctx, r)
	}
	omit, endedPeriod := l.count(r)
	l.logOmitted(endedPeriod)
	if omit {
		return nil
	}
	return l.Handler.Handle(ctx, r)
}

// count counts a warning, and reports whether to omit it because its message has occurred more than
// WarningBurst times in the current period. Each message has its own period.
//
// If the period has expired, count starts a new one. It returns the expired period as ended, so
// that the caller can log the omitted warnings. Otherwise ended is nil.
func (l *WarningLimiter) count(r slog.Record) (omit bool, ended *repeats) {
	l.mu.Lock()
	defer l.mu.Unlock()
	current := l.seen[r.Message]
	if current == nil || r.Time.Sub(current.periodStart) >= warningPeriod {
		ended = current
		current = &repeats{periodStart: r.Time}
		l.seen[r.Message] = current
	}
	current.count++
	omit = current.count > WarningBurst
	if omit {
		current.lastOmitted = r.Clone()
	}
	return omit, ended
}

// logOmitted logs the last omitted warning of a period, if any, with the number of omitted ones.
func (l *WarningLimiter) logOmitted(period *repeats) {
	if period != nil && period.count > WarningBurst {
		period.lastOmitted.AddAttrs(slog.Int("repeated", period.count-WarningBurst))
		_ = l.Handler.Handle(context.Background(), period.lastOmitted) // slog.Logger ignores it too
	}
}

// Flush logs how often each warning has been omitted, and resets all counts.
func (l *WarningLimiter) Flush() {
	l.mu.Lock()
	periods := l.seen
	l.seen = make(map[string]*repeats)
	l.mu.Unlock()
	for _, period := range periods {
		l.logOmitted(period)
	}
}
