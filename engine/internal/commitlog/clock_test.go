package commitlog

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestStoreClock_GivesTheCurrentMillisecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := storeClock{start: time.Now()}
		for _, pause := range []time.Duration{0, 1, 999_998, 1, 1, 300_000, 900_000, 799_999, 1, time.Hour} {
			time.Sleep(pause)
			clock.update()
			if got, want := clock.ms, time.Now().UnixMilli(); got != want {
				t.Errorf("after %v: got %d, want %d", pause, got, want)
			}
		}
	})
}
