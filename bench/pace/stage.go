package pace

import (
	"fmt"
	"math"
	"sort"
	"time"
)

// Stage is a part of a varying load that is reported separately: one rate step, one section of a
// ramp, or a group of bursts. An operation belongs to the stage that contains its scheduled start
// time.
//
// The stage of a burst includes the pause after it. If there are more than ten bursts, consecutive
// ones share a stage, to limit the memory used for histograms.
type Stage struct {
	Name     string        // such as "step2", "ramp4" or "burst1-25"; numbered from 1
	From, To time.Duration // on the schedule's clock, clipped to the range passed to Stages
}

// staged is a schedule that consists of pieces, such as steps or bursts, which are numbered from 0.
type staged interface {
	// begin returns the start time of the i-th step, ramp section or burst. It returns the maximum
	// Duration if there is none.
	begin(i int) time.Duration
	// pieces returns what the parts of this schedule are called, such as "step" or "burst", and the
	// maximum number of groups in which to report them.
	pieces() (kind string, maxStages int)
}

// Stages divides the period [from, to) of a schedule into consecutive stages. It returns nil if the
// rate does not change during that period.
func Stages(p Pacer, from, to time.Duration) []Stage {
	if d, ok := p.(dithered); ok {
		p = d.Pacer
	}
	s, ok := p.(staged)
	if !ok {
		return nil
	}
	begun := func(t time.Duration) int { // number of pieces that begin before t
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

// rampStretches is the number of equally long sections of a rate ramp that are reported separately.
// The constant rate after the ramp is reported as one more section.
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

// times returns n * d, or the maximum Duration on overflow.
func times(d time.Duration, n int) time.Duration {
	if n > 0 && d > never/time.Duration(n) {
		return never
	}
	return d * time.Duration(n)
}
