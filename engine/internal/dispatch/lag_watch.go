package dispatch

import (
	"log/slog"
	"time"
)

// LagWarning is the age of the oldest undispatched message at which a LagWatch warns.
const LagWarning = 10 * time.Second

// A LagWatch is the service that measures dispatch lag every second. It logs a warning once the lag
// reaches LagWarning. It is separate from the dispatcher, which could not report its own stall.
type LagWatch struct {
	dispatcher *Dispatcher
	logger     *slog.Logger

	warned bool
}

// NewLagWatch returns a LagWatch for d.
func NewLagWatch(d *Dispatcher, logger *slog.Logger) *LagWatch {
	return &LagWatch{dispatcher: d, logger: logger}
}

// Name implements service.Service.
func (w *LagWatch) Name() string { return "lag-watch" }

// Step measures the lag, and logs when it reaches LagWarning or falls below it again.
func (w *LagWatch) Step(now time.Time) (workDone int, err error) {
	const maxExamples = 1
	lag := w.dispatcher.Lag(now)
	lagging := lag.Ms >= LagWarning.Milliseconds()
	switch {
	case lagging && !w.warned:
		w.logger.Warn("consume queues lag far behind the commit log; new messages are stored but cannot be read from their queues yet",
			"messages", lag.Messages, "bytes", lag.Bytes, "oldestMs", lag.Ms,
			"quarantined", w.dispatcher.Quarantined(maxExamples))
	case !lagging && w.warned:
		w.logger.Info("consume queues have caught up with the commit log", "bytes", lag.Bytes, "oldestMs", lag.Ms)
	}
	w.warned = lagging
	return 0, nil
}
