package dispatch

import (
	"log/slog"
	"time"
)

// LagWarning is the age of the oldest undispatched message at which a LagWatch warns.
const LagWarning = 10 * time.Second

// A LagWatch logs a warning once dispatch lags by LagWarning. It is separate from the
// dispatcher, which could not report its own stall.
type LagWatch struct {
	dispatcher *Dispatcher
	logger     *slog.Logger

	warned bool
}

// NewLagWatch returns a LagWatch for d.
func NewLagWatch(d *Dispatcher, logger *slog.Logger) *LagWatch {
	return &LagWatch{dispatcher: d, logger: logger}
}

// Check measures the lag, and logs when it reaches LagWarning or falls below it again.
func (w *LagWatch) Check(now time.Time) {
	lag := w.dispatcher.Lag(now)
	lagging := lag.Ms >= LagWarning.Milliseconds()
	switch {
	case lagging && !w.warned:
		w.logger.Warn("consume queues lag far behind the commit log; new messages are stored but cannot be read from their queues yet",
			"messages", lag.Messages, "bytes", lag.Bytes, "oldestMs", lag.Ms,
			"err", w.dispatcher.Err())
	case !lagging && w.warned:
		w.logger.Info("consume queues have caught up with the commit log", "bytes", lag.Bytes, "oldestMs", lag.Ms)
	}
	w.warned = lagging
}
