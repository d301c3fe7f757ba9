// Package logging has the slog handlers that keep a store's log messages few.
package logging

import (
	"context"
	"log/slog"
)

// Default returns the logger to use if the options have none. It passes only warnings and errors to
// slog.Default.
func Default() *slog.Logger { return slog.New(warningsOnly{slog.Default().Handler()}) }

// warningsOnly is a slog.Handler that drops the messages below the level of a warning.
type warningsOnly struct{ slog.Handler }

// Enabled implements slog.Handler.
func (h warningsOnly) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}
