package compare

import (
	"slices"

	"commitlab/bench/compare/stat"
	"commitlab/bench/result"
)

// Counters give a first hint of the cause of a side's latencies. Each is the median of the runs, or
// nil if no run has it.
type Counters struct {
	DiskReads   *float64 // bytes per second, from the device under the store
	MajorFaults *float64 // per second, in the store's process
	StolenCPU   *float64 // share of the CPU time that the hypervisor took, from 0 to 1
}

func (s Side) counters(load result.Load) Counters {
	var reads, faults, stolen []float64
	for _, run := range s.runs {
		u := run.Steps[stepAt(run, load)].Usage
		if u.Elapsed == 0 { // a log without its run
			continue
		}
		if !u.Unknown.Disk {
			reads = append(reads, float64(u.ReadBytes)/u.Elapsed.Seconds())
		}
		if u.MajorFaults != nil {
			faults = append(faults, float64(*u.MajorFaults)/u.Elapsed.Seconds())
		}
		if !u.Unknown.CPU {
			stolen = append(stolen, share(u.StolenCPU, u.TotalCPU))
		}
	}
	return Counters{DiskReads: medianOrNil(reads), MajorFaults: medianOrNil(faults), StolenCPU: medianOrNil(stolen)}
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
	StolenTime                // the hypervisor stopped the CPUs
	LateGenerator             // the generator was late, and stolen time does not account for that
)

// These are shares of the CPU time.
const (
	muchStolen = 0.05 // matters even if the generator kept to its schedule
	someStolen = 0.01 // the least that can decide a p99
)

// Disturbance returns what disturbed the side with the given index.
func (c *Comparison) Disturbance(side int) Disturbance {
	late := slices.ContainsFunc(c.Rows, func(row LatencyRow) bool { return row.Cells[side].Lateness > 0 })
	var stolen float64
	if known := c.Sides[side].Counters.StolenCPU; known != nil {
		stolen = *known
	}
	switch {
	case stolen >= muchStolen, late && stolen >= someStolen:
		return StolenTime
	case late:
		return LateGenerator
	}
	return Undisturbed
}
