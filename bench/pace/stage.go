package pace

import (
	"fmt"
	"math"
	"sort"
	"time"
)

// Stage is a part of a schedule whose rate changes, with figures of its own: a step, a
// stretch of a ramp, or some bursts with the gaps behind them.
//
// Note: a gap is no stage of its own. An operation belongs to the stage in which it is due,
// and all of a burst are due in one instant: a gap has none, and the burst alone has no length
// for a rate. Beyond ten bursts neighbours share a stage, because each stage has histograms
// of its own in every worker.
type Stage struct {
	Name     string        // "step2", "ramp4", "burst1-25": numbers are those of the schedule, from 1
	From, To time.Duration // on the schedule's clock, within the limits of Stages
}

// staged is a schedule that consists of pieces, numbered from 0.
type staged interface {
	// begin is when piece i begins, Never if there is none.
	begin(i int) time.Duration
	// pieces is what they are called, and how many stages may show them.
	pieces() (kind string, maxStages int)
}

// Stages divides what is due in [from, to) into stages in their order, without gaps
// between them. It returns nil where the load is constant.
func Stages(p Pacer, from, to time.Duration) []Stage {
	if d, ok := p.(dithered); ok {
		p = d.Pacer
	}
	s, ok := p.(staged)
	if !ok {
		return nil
	}
	begun := func(t time.Duration) int { // pieces that begin before t
		return sort.Search(math.MaxInt, func(i int) bool { return s.begin(i) >= t })
	}
	kind, maxStages := s.pieces()
	first, end := max(begun(from+1)-1, 0), begun(to)
	if end-first < 2 {
		return nil
	}
	width := (end - first + maxStages - 1) / maxStages
	var all []Stage
	for i := first; i < end; i += width {
		next := min(i+width, end)
		name := fmt.Sprintf("%s%d", kind, i+1)
		if next > i+1 {
			name += fmt.Sprintf("-%d", next)
		}
		all = append(all, Stage{Name: name, From: max(from, s.begin(i)), To: min(to, s.begin(next))})
	}
	return all
}

func (s step) begin(i int) time.Duration {
	if i >= len(s.rates) {
		return never
	}
	return times(s.hold, i)
}

func (s step) pieces() (kind string, maxStages int) { return "step", len(s.rates) }

// rampStretches is into how many equal stretches a ramp is divided; one more is what
// follows it.
const rampStretches = 4

func (r ramp) begin(i int) time.Duration {
	if i > rampStretches {
		return never
	}
	return r.over * time.Duration(i) / rampStretches
}

func (r ramp) pieces() (kind string, maxStages int) { return "ramp", rampStretches + 1 }

func (b Burst) begin(i int) time.Duration { return times(b.period, i) }

func (b Burst) pieces() (kind string, maxStages int) { return "burst", 10 }

// times returns n times d, at most Never.
func times(d time.Duration, n int) time.Duration {
	if n > 0 && d > never/time.Duration(n) {
		return never
	}
	return d * time.Duration(n)
}
