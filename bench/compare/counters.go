package compare

import (
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

// Counters give a first hint of the cause of a side's latencies. Each is the median of the runs, or
// nil if no run has it.
type Counters struct {
	DiskReads   *float64 // bytes per second, by the store's processes; if that is unknown, by the whole device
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
		MajorFaults: medianOrNil(faultRates),
		StolenCPU:   medianOrNil(stolenShares),
	}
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
