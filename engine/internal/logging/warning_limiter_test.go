package logging

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestWarningLimiter_SummarizesAPeriodWhenTheNextBegins(t *testing.T) {
	var out strings.Builder
	limiter := NewWarningLimiter(slog.NewTextHandler(&out, nil))
	log := func(at time.Time, level slog.Level) {
		if err := limiter.Handle(t.Context(), slog.NewRecord(at, level, "same", 0)); err != nil {
			t.Fatal(err)
		}
	}
	began := time.Now()
	for range WarningBurst + 5 {
		log(began, slog.LevelWarn)
		log(began, slog.LevelError)
	}
	log(began.Add(warningPeriod), slog.LevelWarn)
	limiter.Flush()

	for text, want := range map[string]int{"ERROR": WarningBurst + 5, "WARN": WarningBurst + 2, "repeated=5": 1} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%d lines with %s, want %d", got, text, want)
		}
	}
}
