package service

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgress_LogsOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		add := Progress(slog.New(slog.NewTextHandler(&log, nil)), "loading", 10)
		add(1)
		time.Sleep(progressInterval)
		add(2)
		add(3)
		if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "msg=loading done=3 of=10") {
			t.Errorf("got %q, want one line with 3 of 10", got)
		}
	})
}
