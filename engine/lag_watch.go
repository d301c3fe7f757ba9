package engine

import (
	"log/slog"
	"time"

	"commitlab/engine/internal/dispatch"
)

// A lagWatch is the service that measures dispatch lag every second. It logs a warning once the lag
// reaches lagWarning. It is separate from the dispatcher, which could not report its own stall.
type lagWatch struct {
	dispatch *dispatch.Dispatcher
	logger   *slog.Logger

	warned bool
}

const lagWarning = 10 * time.Second

// Name implements service.Service.
func (w *lagWatch) Name() string { return "lag-watch" }

// Step measures the lag once.
func (w *lagWatch) Step(now time.Time) (int, error) {
	lag := w.dispatch.Lag(now)
	if long := lag.Ms >= lagWarning.Milliseconds(); long != w.warned {
		w.warned = long
		if long {
			w.logger.Warn("consume queues lag far behind the commit log; new messages are stored but cannot be read from their queues yet",
				"messages", lag.Messages, "bytes", lag.Bytes, "oldestMs", lag.Ms, "quarantined", w.dispatch.Quarantined(1))
		} else {
			w.logger.Info("consume queues have caught up with the commit log", "bytes", lag.Bytes, "oldestMs", lag.Ms)
		}
	}
	return 0, nil
}
