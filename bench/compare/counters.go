package compare

import (
	"cmp"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

// Counters give a first hint of the cause of a side's latencies. Each is the median of the runs, or
// nil if no run has it.
type Counters struct {
	DiskReads   *float64 // bytes per second, by the store's processes; if that is unknown, by the whole device
	DiskWrites  *float64 // the same for writes
	MajorFaults *float64 // per second, in the store's processes
	StolenCPU   *float64 // share of the CPU time that the hypervisor took, from 0 to 1
}

// counters returns the median of each counter under a load, over the runs in which it is known.
func (s Side) counters(load result.Load) Counters {
	var readRates, faultRates, stolenShares []float64
	for _, run := range s.runs {
		u := run.Steps[stepIndex(run, load)].Usage
		if u.Elapsed == 0 { // a run that was read from a bare log has no counters
			continue
		}
		if u.StoreReadBytes > 0 || u.StoreWrittenBytes > 0 { // a store may read nothing, but it always writes
			readRates = append(readRates, float64(u.StoreReadBytes)/u.Elapsed.Seconds())
		} else if !u.Unknown.Disk {
			readRates = append(readRates, float64(u.ReadBytes)/u.Elapsed.Seconds())
		}
		if u.MajorFaults != nil {
			faultRates = append(faultRates, float64(*u.MajorFaults)/u.Elapsed.Seconds())
		}
		if !u.Unknown.CPU {
			stolenShares = append(stolenShares, share(u.StolenCPU, u.TotalCPU))
		}
	}
	return Counters{
		DiskReads:   medianOrNil(readRates),
		DiskWrites:  medianOrNil(valuesOf(s.writeRates(load))),
		MajorFaults: medianOrNil(faultRates),
		StolenCPU:   medianOrNil(stolenShares),
	}
}

// writeRates returns the bytes per second that each run wrote under a load, if they are known.
func (s Side) writeRates(load result.Load) (rates []sample) {
	for _, run := range s.runs {
		u := run.Steps[stepIndex(run, load)].Usage
		inStep := cmp.Or(u.StoreWrittenBytes, u.WrittenBytes) // all that the results of earlier versions have
		bytes := cmp.Or(int64(u.WrittenPerMessage*float64(u.Messages)), inStep)
		if u.Elapsed > 0 && (bytes > 0 || !u.Unknown.Disk) {
			rates = append(rates, sample{run.Block, float64(bytes) / u.Elapsed.Seconds()})
		}
	}
	return rates
}

// minExtraWrites is the factor from which more writes are worth a mention. In a short run, one flush
// more or less changes the bytes by a fifth.
const minExtraWrites = 1.3

// compareWrites compares the bytes that each side wrote with those of the baseline.
func (c *Comparison) compareWrites() {
	for i := 1; i < len(c.Sides) && c.Paired; i++ {
		baseline, side := c.Sides[0], &c.Sides[i]
		ratio := ratioByBlock(baseline.writeRates(c.Load), side.writeRates(c.Load))
		if ratio != nil && !baseline.missingTechnique && !side.missingTechnique {
			side.writes = Cell{Ratio: ratio, Verdict: ratio.verdict(Worse, Better)}
		}
	}
}

// ExtraWrites returns how many times as much a side wrote to the disk as the baseline. It returns 0
// unless that is much more, and the runs agree on it by the rule for verdicts.
func (c *Comparison) ExtraWrites(side int) float64 {
	baseline, other := c.Sides[0], c.Sides[side]
	if other.writes.Verdict != Worse || *baseline.Counters.DiskWrites == 0 {
		return 0
	}
	if factor := *other.Counters.DiskWrites / *baseline.Counters.DiskWrites; factor >= minExtraWrites {
		return factor
	}
	return 0
}

func medianOrNil(values []float64) *float64 {
	if len(values) == 0 {
		return nil
	}
	return new(stat.Median(values))
}

// A Disturbance is a delay outside the store that is a large part of its latencies.
type Disturbance int

const (
	Undisturbed   Disturbance = iota
	LateGenerator             // its delay is most of a client's latency, with or without stolen time
	StolenTime                // the hypervisor stopped the CPUs, but the generator kept to its schedule
)

// highStolenShare is the share of the CPU time from which stolen time is a disturbance.
const highStolenShare = 0.05

// Disturbance returns what disturbed the side with the given index.
func (c *Comparison) Disturbance(side int) Disturbance {
	if slices.ContainsFunc(c.Rows, func(row LatencyRow) bool { return row.Cells[side].Lateness > 0 }) {
		return LateGenerator
	}
	if stolen := c.Sides[side].Counters.StolenCPU; stolen != nil && *stolen >= highStolenShare {
		return StolenTime
	}
	return Undisturbed
}
