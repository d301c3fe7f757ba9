package commitlog

import (
	"strings"
	"testing"
	"time"
	"unsafe"
)

// stepped returns t with its wall clock shifted by whole seconds and its monotonic reading
// unchanged. Package time has no API for this, so stepped modifies the representation and verifies
// the result.
func stepped(t testing.TB, now time.Time, by time.Duration) time.Time {
	t.Helper()
	after := now
	wall := (*struct {
		wall uint64 // 1 flag bit, 33 bits of seconds, 30 bits of nanoseconds
		ext  int64
		loc  *time.Location
	})(unsafe.Pointer(&after))
	wall.wall += uint64(int64(by/time.Second) << 30)
	if got := after.Round(0).Sub(now.Round(0)); got != by || after.Sub(now) != 0 {
		t.Fatalf("package time is laid out differently here: the wall clock went by %v, the monotonic one by %v",
			got, after.Sub(now))
	}
	return after
}

// In apache/rocketmq#6448, a clock correction during a write made the store report itself busy.
// Here the wall clock jumps 5 h in each direction while an append holds the lock.
func TestBusy_IgnoresWallClockJumps(t *testing.T) {
	for _, by := range []time.Duration{5 * time.Hour, -5 * time.Hour} {
		l, _ := newLog(t, func(o *Options) { o.AppendStallTimeout = time.Hour })
		if err := l.lockForAppend(nil); err != nil {
			t.Fatal(err)
		}
		l.clock.start = stepped(t, l.clock.start, by) // as if the clock had been set since
		if _, err := appendWhileLocked(t, l); err == nil || strings.Contains(err.Error(), "stalled") {
			t.Errorf("clock set by %v: got %v, want a timeout", -by, err)
		}
		l.unlockAndWake()
	}
}
