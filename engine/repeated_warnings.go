package engine

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// One cause, such as a full disk, can produce the same warning for each of thousands of queues. The
// store logs a warning warningBurst times per warningPeriod. It counts the further ones and logs
// their number in one line, with the next such warning after the period or when the store closes.
const (
	warningBurst  = 10
	warningPeriod = time.Minute
)

// A warningLimiter is a slog.Handler that limits the warnings with the same message.
type warningLimiter struct {
	slog.Handler

	mu   sync.Mutex
	seen map[string]*repeats // by message; guarded by mu
}

// repeats counts the occurrences of one warning in the current period.
type repeats struct {
	since time.Time
	count int
	last  slog.Record // the last one that was not logged
}

func newWarningLimiter(h slog.Handler) *warningLimiter {
	return &warningLimiter{Handler: h, seen: make(map[string]*repeats)}
}

// Handle implements slog.Handler.
func (l *warningLimiter) Handle(ctx context.Context, r slog.Record) error {
	if r.Level != slog.LevelWarn {
		return l.Handler.Handle(ctx, r)
	}
	l.mu.Lock()
	var ended *repeats
	seen := l.seen[r.Message]
	if seen == nil || r.Time.Sub(seen.since) >= warningPeriod {
		ended, seen = seen, &repeats{since: r.Time}
		l.seen[r.Message] = seen
	}
	seen.count++
	omit := seen.count > warningBurst
	if omit {
		seen.last = r.Clone()
	}
	l.mu.Unlock()
	if l.summarize(ended); omit {
		return nil
	}
	return l.Handler.Handle(ctx, r)
}

// summarize logs the last omitted warning of a period, if any, with the number of omitted ones.
func (l *warningLimiter) summarize(ended *repeats) {
	if ended != nil && ended.count > warningBurst {
		ended.last.AddAttrs(slog.Int("repeated", ended.count-warningBurst))
		_ = l.Handler.Handle(context.Background(), ended.last) // slog.Logger ignores it too
	}
}

// flush ends the period of all warnings.
func (l *warningLimiter) flush() {
	l.mu.Lock()
	all := l.seen
	l.seen = make(map[string]*repeats)
	l.mu.Unlock()
	for _, ended := range all {
		l.summarize(ended)
	}
}
