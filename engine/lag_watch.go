package engine

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/dispatch"
)

// A lagWatch measures the lag every second. It warns from lagWarning on, and refuses puts
// beyond maxDispatchLag. It is a service apart from the dispatcher, which reports nothing
// while it stands still.
type lagWatch struct {
	dispatch *dispatch.Dispatcher
	maxLag   time.Duration // 0 means no limit
	logger   *slog.Logger

	warned    bool
	rejection atomic.Pointer[error] // what puts fail with; nil while they are accepted
}

const (
	lagInterval = time.Second
	lagWarning  = 10 * time.Second
)

// Name implements service.Service.
func (w *lagWatch) Name() string { return "lag-watch" }

// Step measures the lag once.
func (w *lagWatch) Step(now time.Time) (int, error) {
	lag, most := w.dispatch.Lag(now), w.maxLag.Milliseconds()
	if long := lag.Ms >= lagWarning.Milliseconds(); long != w.warned {
		w.warned = long
		if long {
			w.logger.Warn("consume queues are far behind the commit log; messages are stored but not found",
				"messages", lag.Messages, "bytes", lag.Bytes, "oldestMs", lag.Ms, "quarantined", w.dispatch.Quarantined(1))
		} else {
			w.logger.Info("consume queues have caught up with the commit log", "bytes", lag.Bytes, "oldestMs", lag.Ms)
		}
	}
	if most == 0 || lag.Ms <= most {
		w.rejection.Store(nil)
		return 0, nil
	}
	err := fmt.Errorf("%w: %d messages wait, the oldest for %d ms; puts are refused beyond maxDispatchLag %d", ErrDispatchBehind, lag.Messages, lag.Ms, most)
	w.rejection.Store(&err)
	return 0, nil
}
