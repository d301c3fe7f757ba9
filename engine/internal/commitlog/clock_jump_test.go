package commitlog

import (
	"errors"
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
// Here the wall clock jumps 5 s in each direction during a 1 ms append.
func TestBusy_IgnoresWallClockJumps(t *testing.T) {
	for _, by := range []time.Duration{5 * time.Second, -5 * time.Second} {
		l, _ := newLog(t, nil)
		p := &pulse{log: l, stallTimeout: l.opt.AppendStallTimeout}
		mustAppend(t, l, 10)
		began := time.Now() // has a monotonic reading, unlike start
		l.lock.Lock()
		for _, beat := range []struct {
			after time.Duration
			by    time.Duration
			busy  bool
		}{{0, 0, false}, {time.Millisecond, by, false}, {time.Second, by, false}, {time.Second + 1, by, true}} {
			now := stepped(t, began.Add(beat.after), beat.by)
			p.Step(now)
			if got := l.appendStalled.Load(); got != beat.busy {
				t.Errorf("clock set by %v: %v after it was seen first: busy %v, want %v",
					by, beat.after, got, beat.busy)
			}
		}
		if _, err := tryAppend(t, l, 10); !errors.Is(err, ErrOverloaded) {
			t.Errorf("clock set by %v: concurrent append: got %v, want ErrOverloaded", by, err)
		}
		l.lock.Unlock()
		mustAppend(t, l, 10)
	}
}
