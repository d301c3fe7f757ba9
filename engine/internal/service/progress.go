package service

import (
	"log/slog"
	"sync"
	"time"
)

// progressInterval is the shortest time between two messages about the progress of a task.
const progressInterval = 5 * time.Second

// Progress returns a function that counts n more units of a long task as done, and occasionally
// logs the count with the given message. The function is safe for concurrent use.
func Progress(logger *slog.Logger, message string, total int64) func(n int64) {
	var mu sync.Mutex
	var done int64
	lastLogged := time.Now()
	return func(n int64) {
		mu.Lock()
		defer mu.Unlock()
		done += n
		if time.Since(lastLogged) >= progressInterval {
			lastLogged = time.Now()
			logger.Info(message, "done", done, "of", total)
		}
	}
}
