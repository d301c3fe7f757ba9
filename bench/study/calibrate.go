package study

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/measure"
)

// Calibration describes the background noise of the machine: how late a sleeping goroutine wakes
// up, and how much the time of a fixed computation varies. It is measured before a study to show
// the user what precision to expect, and does not affect the results.
type Calibration struct {
	CPUs   int
	Steal  float64 // fraction of CPU time taken by the hypervisor
	Recent host.Recent

	HiccupP99, HiccupMax time.Duration // wake-up delay after a 1 ms sleep
	// WorkLow and WorkHigh show how much the CPU's speed varies. A fixed computation is timed
	// repeatedly, and they hold the lower and upper quartile of its duration, relative to the
	// median.
	WorkLow, WorkHigh float64
}

const (
	calibrationSleeps = 400
	calibrationRounds = 40
	calibrationBytes  = 1 << 20 // input to a CRC that takes about 0.1 ms
)

// Calibrate measures the background noise of the machine for about 0.5 s. It is nearly idle itself,
// so the activity that it observes comes from other processes.
func Calibrate(ctx context.Context, facts host.Facts) (c Calibration) {
	c.CPUs = facts.CPUs
	began, machine, activity := time.Now(), measure.ReadMachine(), facts.ReadActivity()
	defer func() {
		c.Recent = facts.ReadActivity().Since(activity)
		steal, throttled := measure.ReadMachine().Shares(machine, time.Since(began))
		if steal != nil {
			c.Steal = *steal
		}
		if throttled != nil {
			c.Recent.Throttled = *throttled
		}
	}()
	var late []time.Duration
	for range calibrationSleeps {
		if ctx.Err() != nil {
			return c
		}
		start := time.Now()
		time.Sleep(time.Millisecond)
		late = append(late, time.Since(start)-time.Millisecond)
	}
	slices.Sort(late)
	c.HiccupP99, c.HiccupMax = late[len(late)*99/100], late[len(late)-1]

	data := make([]byte, calibrationBytes)
	var took []float64
	for range calibrationRounds {
		start := time.Now()
		_ = crc32.ChecksumIEEE(data)
		took = append(took, float64(time.Since(start)))
	}
	slices.Sort(took)
	median := took[len(took)/2]
	c.WorkLow, c.WorkHigh = took[len(took)/4]/median, took[len(took)*3/4]/median
	return c
}

// quietHiccup is the highest p99 wake-up delay at which the machine counts as idle. Above it, slow
// responses may be caused by the machine instead of the store. An idle machine typically has 0.1 to
// 0.3 ms.
const quietHiccup = time.Millisecond

// Check returns the conditions on this machine that currently disturb measurements, most severe
// first.
func (c Calibration) Check(facts host.Facts) []host.Finding {
	facts.StealFraction = c.Steal
	return host.Check(facts, c.Recent)
}

// Warnings returns what a reader of the results must know about the machine: one line if it is
// busy, and one that lists the findings of Check that distort results.
func (c Calibration) Warnings(facts host.Facts) []string {
	var out, found []string
	if c.busy() {
		out = append(out, fmt.Sprintf("the machine was busy before the runs (other processes used %.1f of %d CPUs, wake-up delay %s at p99), so response times may reflect the machine rather than the store",
			c.Recent.Others, c.CPUs, c.HiccupP99.Round(10*time.Microsecond)))
	}
	for _, f := range c.Check(facts) {
		if f.Severity >= host.Warning {
			found = append(found, f.What)
		}
	}
	if len(found) > 0 {
		out = append(out, strings.Join(found, "; ")+" (run loadgen doctor for details)")
	}
	return out
}

func (c Calibration) busy() bool {
	return c.HiccupP99 > quietHiccup || c.Recent.Others > 0.5*float64(c.CPUs)
}

// String summarizes the calibration in one line and says whether the machine is idle enough for
// precise measurements.
func (c Calibration) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "calibration: %d CPUs, %.1f of them used by other processes; CPU steal %.1f %%; wake-up delay %s at p99, %s at most; the time of a fixed computation varies by %+.0f to %+.0f %%. ",
		c.CPUs, c.Recent.Others, 100*c.Steal, c.HiccupP99.Round(10*time.Microsecond), c.HiccupMax.Round(10*time.Microsecond), 100*(c.WorkLow-1), 100*(c.WorkHigh-1))
	if c.busy() {
		b.WriteString("This machine is busy: response times will reflect the machine rather than the store, and other metrics can show only differences well above this noise.")
	} else {
		b.WriteString("This machine is idle: all metrics can be compared, and differences above this noise can be detected.")
	}
	return b.String()
}
