package study

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
)

// maxWarnings limits the number of store warnings recorded for one run. Further warnings are
// usually variations of the same problem.
const maxWarnings = 32

// warningLog collects the distinct warnings and errors that a store logs during a run, so that they
// are saved with the results instead of scrolling past in the terminal.
type warningLog struct {
	mu    sync.Mutex
	lines []string // guarded by mu
}

// logger returns a logger that writes to l. It omits the time and level, so that repeated warnings
// produce identical lines.
func (l *warningLog) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{
		Level: slog.LevelWarn,
		ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
			if len(groups) == 0 && (a.Key == slog.TimeKey || a.Key == slog.LevelKey) {
				return slog.Attr{}
			}
			return a
		},
	}))
}

// Write records one log line, unless it is a duplicate or the log is full.
func (l *warningLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := "store: " + strings.TrimSpace(string(line))
	if len(l.lines) < maxWarnings && !slices.Contains(l.lines, text) {
		l.lines = append(l.lines, text)
	}
	return len(line), nil
}

func (l *warningLog) warnings() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}
