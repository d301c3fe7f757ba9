package explain

import (
	"cmp"
	"slices"
	"time"
)

// A cause is trouble if it reaches one of these limits.
const (
	// LongStall is the length from which a single stall matters.
	LongStall = 100 * time.Millisecond
	// troubleShare is the share of the time that a pool of threads, or the whole process, has lost.
	troubleShare = 0.05
	// starvedShare replaces it for waits for a CPU, and applies to a single thread. The threads of a
	// healthy pool wake up together and queue for the CPUs, so their sum says little.
	starvedShare = 1.0 / 3
)

// backgroundThreads are the threads of RocketMQ, Redis, the JVM and our store that serve no requests.
// Linux truncates their names to 15 bytes.
const backgroundThreads = "*Flus* *flush* GroupCommit* AllocateMapped* StoreScheduled* BrokerControlle*" +
	" ScheduleMessage TransactionMetr bio_* *CompilerThre* G1* GC*Thread " + Destroy + " " + Background

// A Finding is the time that a process lost to one cause.
type Finding struct {
	Cause Cause
	// WholeProcess reports that the cause stopped all threads. Lost is then wall-clock time.
	// Otherwise it is the sum over the threads.
	WholeProcess  bool
	Lost, Longest time.Duration
	Totals        []Total // the parts of Lost, largest first
	Trouble       bool

	severity float64 // 0 without trouble
}

// Findings returns a Finding for each cause, the most serious first. The routine waits of background
// threads are no part of them, and are returned separately, largest first.
func (e *Explanation) Findings() (findings []Finding, routine []Total) {
	largerFirst := func(a, b Total) int { return cmp.Compare(b.Total, a.Total) }
	byCause := make(map[Cause][]Total)
	for _, t := range slices.SortedStableFunc(slices.Values(e.Totals), largerFirst) {
		switch {
		case t.Operation == Machine && t.Cause.isCPUWait(): // repeats the time of the threads
		case t.isRoutine():
			routine = append(routine, t)
		default:
			byCause[t.Cause] = append(byCause[t.Cause], t)
		}
	}
	for _, totals := range byCause {
		findings = append(findings, e.newFinding(totals))
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(b.Lost, a.Lost), cmp.Compare(a.Cause, b.Cause))
	})
	return findings, routine
}

// newFinding evaluates the totals of one cause, which must be sorted largest first.
func (e *Explanation) newFinding(totals []Total) Finding {
	f := Finding{Cause: totals[0].Cause, Totals: totals}
	if i := slices.IndexFunc(totals, func(t Total) bool { return t.Operation == Machine }); i >= 0 {
		f.WholeProcess = true
		f.Totals = totals[i : i+1] // the threads repeat this time
	}
	for _, t := range f.Totals {
		f.Lost += t.Total
		f.Longest = max(f.Longest, t.Longest)
	}
	// A pool does not become more important by having more threads, so its share ends at 1.
	share := min(f.Totals[0].Total.Seconds()/e.Duration.Seconds(), 1)
	frequent, weight := share >= troubleShare, 1.0
	switch {
	case f.WholeProcess: // it delays every request, and prolongs the other stalls
		weight = 3
	case f.Cause.isCPUWait(): // it often follows another stall, when all threads catch up at once
		weight = 0.5
		frequent = min(share, e.MostCPUWait.Seconds()/e.Duration.Seconds()) >= starvedShare
	}
	f.Trouble = frequent || f.Longest >= LongStall
	if f.Trouble {
		// A cause that takes most of the time outranks any single stall, which it may have prolonged.
		const mostOfTheTime = 0.75
		byLength := weight * min(f.Longest, time.Second).Seconds() / LongStall.Seconds()
		f.severity = max(weight*share/troubleShare, min(byLength, mostOfTheTime/troubleShare))
	}
	return f
}

func (c Cause) isCPUWait() bool { return c == NoCPU || c == Hypervisor }

// isRoutine reports whether a background thread waited for its own writes or for a CPU. A wait of a
// second is not routine, because requests soon depend on that thread's progress.
func (t Total) isRoutine() bool {
	writes := slices.Contains([]Cause{Sync, Write, Writeback, Journal, Discard}, t.Cause)
	return (writes || t.Cause.isCPUWait()) && t.Longest < time.Second && matchesAny(t.Operation, backgroundThreads)
}

// IsDiskWait reports whether a slower disk prolongs the stalls of this cause.
func (c Cause) IsDiskWait() bool {
	return slices.Contains([]Cause{
		FaultRead, SafepointFault, Writeback, PageLock, Journal, DirtyThrottle, Read, Write, Sync, Discard,
	}, c)
}
