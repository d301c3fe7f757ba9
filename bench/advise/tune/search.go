package tune

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/stat"
)

// These are the names of the two kinds of trial that have the user's unchanged settings.
const (
	current    = "current"
	fasterDisk = "faster-disk"
)

const (
	// reservedBlocks is the least time that screening leaves for the confirmation. It is one block
	// more than a conclusion needs, in case the runs are slower than expected.
	reservedBlocks = stat.MinRuns + 1
	// With ampleBlocks, a block that goes the wrong way rarely prevents a conclusion. That is worth
	// more than repeated screening runs, and more than any screening once a candidate stands out.
	ampleBlocks = 9
	maxBlocks   = 20
	leastRuns   = 1 + 2*reservedBlocks // to screen one candidate and confirm it

	maxContenders  = 3 // candidates that screening runs again
	maxRepeats     = 3 // screening runs of one candidate
	fasterDiskRuns = 2
)

// A trial holds the result of one run in the screening stage.
type trial struct {
	Candidate string        `json:"candidate"`
	Study     string        `json:"study,omitempty"` // the name of its directory
	Took      time.Duration `json:"took_ns"`
	Rate      compare.Rate  `json:"highest_rate"`
	Limit     compare.Limit `json:"limit"`
	Symptom   string        `json:"symptom,omitempty"` // of the first failing step
	// FasterDisk is an emulated disk that relieves the limit of this run, if that was the disk.
	FasterDisk string `json:"faster_disk,omitempty"`
	Dropped    string `json:"dropped,omitempty"` // why the candidate is out of the search
}

// search holds the candidates and their screening results so far. Together with the remaining time,
// this state determines what is measured next.
type search struct {
	Candidates []Candidate `json:"candidates"` // the most plausible first
	Trials     []trial     `json:"trials"`     // the first is that of the current settings
}

// An action is what a search does next:
//
//   - If candidate is empty, the search stops without confirming any candidate.
//   - Otherwise, if blocks is 0, the candidate is measured in one screening run.
//   - Otherwise, the candidate is compared with the current settings in that number of blocks.
type action struct {
	candidate string
	blocks    int
}

// next decides what the search measures next, given the time that remains in its budget.
func (s *search) next(left time.Duration) action {
	if len(s.Trials) == 0 {
		return action{candidate: current}
	}
	run, ranked, untried := s.runTime(), s.ranked(), s.untried()
	if len(ranked) == 0 {
		if len(untried) == 0 || len(s.Trials) > 1 && left < s.leastTime() {
			return action{}
		}
		return action{candidate: untried[0].Name}
	}
	runs, onFasterDisk := int(left/run), s.missingDiskRuns()
	fits := func(blocks int) bool { return runs > onFasterDisk+2*blocks }
	// A stall can disturb any run, so a repair that is not in the lead gets a second one.
	repairs := slices.DeleteFunc(slices.Clone(ranked[1:]), func(name string) bool { return !s.candidate(name).Repair || len(s.trialsOf(name)) > 1 })
	contenders := ranked[:min(len(ranked), maxContenders)]
	contender := slices.MinFunc(contenders, func(a, b string) int { return len(s.trialsOf(a)) - len(s.trialsOf(b)) })
	reserve := reservedBlocks
	if s.standsOut(ranked[0]) {
		reserve = ampleBlocks
	}
	switch {
	case len(untried) > 0 && fits(reserve):
		return action{candidate: untried[0].Name}
	case len(repairs) > 0 && fits(reserve):
		return action{candidate: repairs[0]}
	case len(contenders) > 1 && len(s.trialsOf(contender)) < maxRepeats && fits(ampleBlocks):
		return action{candidate: contender}
	case onFasterDisk > 0 && runs > 2*reservedBlocks:
		return action{candidate: fasterDisk}
	case runs >= 2*stat.MinRuns:
		return action{ranked[0], min(runs/2, maxBlocks)}
	}
	return action{}
}

// standsOut reports whether the rate of a candidate is far above that of a typical screening run.
// Most candidates change little, so they are a better reference than the one run without a change.
func (s *search) standsOut(name string) bool {
	var rates []float64
	for _, t := range s.Trials {
		if t.Dropped == "" {
			rates = append(rates, t.Rate.Value)
		}
	}
	return s.rate(name) >= 1.5*stat.Median(rates)
}

// missingDiskRuns returns how many runs on a faster disk the search still wants. It wants them if
// the disk limited at least a third of the screening runs.
func (s *search) missingDiskRuns() int {
	limited := slices.DeleteFunc(slices.Clone(s.Trials), func(t trial) bool { return t.FasterDisk == "" })
	done := len(s.trialsOf(fasterDisk))
	if done == 0 && 3*len(limited) < len(s.Trials) || s.dropped(fasterDisk) != "" {
		return 0
	}
	return fasterDiskRuns - done
}

// fasterDisk returns the disk for the trials of that name, or "" if the disk has limited no run.
func (s *search) fasterDisk() (name string) {
	for _, t := range s.Trials {
		name = cmp.Or(name, t.FasterDisk)
	}
	return name
}

// runTime returns the mean duration of the screening runs, of which there must be one. It omits the
// first run if there are others, because that one includes the pilot.
func (s *search) runTime() time.Duration {
	var sum time.Duration
	trials := s.Trials[min(len(s.Trials)-1, 1):]
	for _, t := range trials {
		sum += t.Took
	}
	return max(sum/time.Duration(len(trials)), time.Millisecond)
}

// leastTime returns the time that the search needs to screen one more candidate and confirm it.
func (s *search) leastTime() time.Duration { return leastRuns * s.runTime() }

// candidate returns the candidate with the given name. For the names current and fasterDisk, it
// returns a candidate that changes nothing.
func (s *search) candidate(name string) Candidate {
	for _, c := range s.Candidates {
		if c.Name == name {
			return c
		}
	}
	return Candidate{Name: name}
}

func (s *search) trialsOf(name string) (trials []trial) {
	for _, t := range s.Trials {
		if t.Candidate == name {
			trials = append(trials, t)
		}
	}
	return trials
}

func (s *search) untried() []Candidate {
	return slices.DeleteFunc(slices.Clone(s.Candidates), func(c Candidate) bool { return c.Skipped != "" || len(s.trialsOf(c.Name)) > 0 })
}

// dropped returns the reason why a candidate was excluded from the search, or "" if it was not.
func (s *search) dropped(name string) string {
	for _, t := range s.trialsOf(name) {
		if t.Dropped != "" {
			return t.Dropped
		}
	}
	return ""
}

// ranked returns the names of the candidates that have been measured and can still be recommended,
// starting with the one that has the highest rate.
func (s *search) ranked() (names []string) {
	for _, c := range s.Candidates {
		if len(s.trialsOf(c.Name)) > 0 && s.dropped(c.Name) == "" {
			names = append(names, c.Name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(s.rate(b), s.rate(a)) })
	return names
}

// rate returns the median of the highest rates in the screening runs of a candidate, which must
// have run. Of two runs it takes the better one, because a stall can only lower a rate.
func (s *search) rate(name string) float64 {
	var rates []float64
	for _, t := range s.trialsOf(name) {
		rates = append(rates, t.Rate.Value)
	}
	slices.Sort(rates)
	return rates[len(rates)/2]
}
