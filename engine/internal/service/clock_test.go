package service

import (
	"strings"
	"testing"
	"time"
)

// clocked is a service that records the time passed to its first Step.
type clocked struct{ first chan time.Time }

func (c *clocked) Name() string { return "clocked" }

func (c *clocked) Step(now time.Time) (int, error) {
	select {
	case c.first <- now:
	default:
	}
	return 0, nil
}

// In apache/rocketmq#6448, a wall clock correction was mistaken for elapsed time. The times passed
// to Step must include a monotonic clock reading.
func TestLoop_PassesMonotonicTime(t *testing.T) {
	c := &clocked{first: make(chan time.Time, 1)}
	l := start(c, Options{Interval: time.Hour})
	defer l.Stop()
	l.Wake()
	if now := <-c.first; !strings.Contains(now.String(), " m=") {
		t.Errorf("got %v, without a monotonic part", now)
	}
}
