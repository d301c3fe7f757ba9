package explain

import (
	"bytes"
	"os"
	"slices"
)

// maxNapNs is the longest sleep of the VM thread that continues a pause. While it waits for the
// Java threads to stop, it checks them every millisecond.
const maxNapNs = 2_000_000

// These sites have no stack.
var (
	safepointSite      = &site{cause: Safepoint}
	safepointFaultSite = &site{cause: SafepointFault}
	vmOperationSite    = &site{cause: VMOperation}
	jvmPauseSite       = &site{cause: JVMPause}
)

// jvmPauses finds the pauses of a HotSpot JVM, in which its Java threads just look idle.
//
// The JVM's counters give the length and the kind of a pause. The activity of its VM thread and GC
// threads gives the exact time. Without the counters, that activity is a pause of unknown kind.
type jvmPauses struct {
	tally *tally

	file      *os.File // nil without counters
	buffer    bytes.Buffer
	polledAt  int64
	latest    jvmReading
	pending   []jvmReading // each shows the end of a pause, which the spans have not yet reached
	counted   jvmCounters  // after the last pause that is in the tally
	countedNs int64        // the length of all those pauses
	lastEnd   int64        // of the last of them

	isJVM     bool
	activity  period      // the latest
	earlier   []period    // the activities before it
	faults    []faultSpan // the latest
	throttled []period    // the latest in which a quota stopped the process
}

// A jvmReading has the counters at the end of the period between two polls.
type jvmReading struct {
	period
	jvmCounters
}

// A faultSpan is time that a thread spent in a page fault of its own code.
type faultSpan struct {
	period
	tid uint32
}

// newJVMPauses takes the result of openHsperfdata, which finish closes.
func newJVMPauses(file *os.File, to *tally) *jvmPauses {
	j := &jvmPauses{tally: to, file: file}
	j.poll()
	j.counted, j.pending = j.latest.jvmCounters, nil
	return j
}

// poll reads the counters. Once they are invalid, it does without them.
func (j *jvmPauses) poll() {
	if j.file == nil {
		return
	}
	began := monotonicNanos()
	c, ok := readHsperfdata(j.file, &j.buffer)
	if !ok {
		j.file.Close()
		j.file = nil
		return
	}
	r := jvmReading{period{j.polledAt, monotonicNanos()}, c}
	if r.pausedNs != j.latest.pausedNs {
		j.pending = append(j.pending, r)
	}
	j.latest, j.polledAt = r, began
}

// add takes the next span of any thread.
func (j *jvmPauses) add(t *thread, s span) {
	if s.site.inUserFault && j.file != nil {
		j.faults = appendRecent(j.faults, faultSpan{s.period, t.tid})
	}
	if s.site.state == throttled {
		j.throttled, _, _ = mergePeriod(j.throttled, s.period)
	}
	// A name ends with a NUL byte, so the first prefix matches only that exact name.
	isVMThread := bytes.HasPrefix(t.name[:], []byte("VM Thread\x00"))
	if !isVMThread && !bytes.HasPrefix(t.name[:], []byte("GC Thread#")) {
		return
	}
	j.isJVM = true
	isNap := isVMThread && s.length() <= maxNapNs
	switch {
	case s.endsThread(), s.site.state == idle && !isNap, s.site.state == signalStopped:
	case s.from <= j.activity.to+maxJoinGapNs:
		j.activity.to = max(j.activity.to, s.to)
	case s.site.state == running:
		if j.file == nil {
			j.addPause(span{j.activity, jvmPauseSite})
		}
		j.earlier = appendRecent(j.earlier, j.activity)
		j.activity = s.period
	}
}

// countUntil counts the pauses that had ended at a time, up to which add has got the spans.
func (j *jvmPauses) countUntil(until int64) {
	for len(j.pending) > 0 && j.pending[0].to <= until {
		r := j.pending[0]
		j.pending = j.pending[1:]
		j.count(r.jvmCounters, j.endWithin(r.period))
	}
}

// endWithin returns the exact end of a pause that ended between two polls. It is that of the longest
// activity that ended then.
func (j *jvmPauses) endWithin(polls period) int64 {
	longest := period{polls.to, polls.to}
	for _, a := range slices.Backward(append(j.earlier, j.activity)) {
		if a.to < polls.from {
			break
		}
		if a.to <= polls.to && a.length() > longest.length() {
			longest = a
		}
	}
	return longest.to
}

// count adds the pause after which the counters were c. Pauses that end between the same two polls
// count as one.
func (j *jvmPauses) count(c jvmCounters, end int64) {
	paused := max(c.pausedNs-j.counted.pausedNs, 0)
	reaching := max(c.reachingNs-j.counted.reachingNs, 0)
	if c.omitsReaching {
		paused += reaching
	}
	reaching = min(reaching, paused)
	collected := min(max(c.collectedNs-j.counted.collectedNs, 0), paused-reaching)
	if reaching <= int64(Threshold) { // the normal start of any pause
		reaching = 0
	}
	// The collector's own time omits the start and the end of its pause.
	if other := paused - reaching - collected; collected > 0 && other < max(collected/10, int64(readInterval)) {
		collected += other
	}
	requested := end - paused
	parts := []span{
		{period{requested, requested + reaching}, safepointSite},
		{period{requested + reaching, end - collected}, vmOperationSite},
		{period{end - collected, end}, gcSite},
	}
	if c.vagueCollector && (c.collecting || collected > 0) {
		parts[1].site, parts[2].site = jvmPauseSite, jvmPauseSite
	}
	// Whatever the counters say, all pauses together are not longer than the trace.
	whole := period{max(requested, j.tally.traceStart+j.countedNs), end}
	for i := range parts {
		parts[i].period = parts[i].clippedTo(whole)
	}
	if parts[0].length() > 0 && j.waitedForFaults(parts[0].period) {
		parts[0].site = safepointFaultSite
	}
	j.addPause(parts...)
	j.counted, j.lastEnd = c, end
}

// addPause adds the parts of one pause to the tally, without the time that belongs to a quota.
func (j *jvmPauses) addPause(parts ...span) {
	var own []span
	var ownNs int64
	for _, s := range parts {
		keep := func(p period) {
			own = append(own, span{p, s.site})
			ownNs += p.length()
		}
		partition(j.throttled, s.period, keep, func(_, _ period) {})
	}
	if ownNs > int64(j.tally.threshold) {
		j.tally.addStall(Machine, own)
		j.countedNs += ownNs
	}
}

// waitedForFaults reports whether one thread spent most of the way to a safepoint in page faults. A
// fault that outlasts it is in native code, for which the JVM does not wait.
func (j *jvmPauses) waitedForFaults(reaching period) bool {
	nsByThread := make(map[uint32]int64)
	for _, f := range j.faults {
		if ns := f.clippedTo(reaching).length(); ns > 0 && f.to <= reaching.to+maxNapNs {
			nsByThread[f.tid] += ns
			if nsByThread[f.tid] > reaching.length()/2 {
				return true
			}
		}
	}
	return false
}

// finish counts the remaining pauses. The last may still be in progress at the end of the trace, so
// that the counters do not have its time.
func (j *jvmPauses) finish(end int64) {
	j.countUntil(forever)
	if j.file == nil {
		j.addPause(span{j.activity, jvmPauseSite})
		return
	}
	j.file.Close()
	open := j.activity.clippedTo(period{j.lastEnd, end})
	if open.length() <= maxNapNs || end-open.to > maxNapNs {
		return
	}
	c := j.latest.jvmCounters
	c.pausedNs += open.length()
	c.omitsReaching = false
	switch {
	case c.collecting:
		c.collectedNs += open.length()
	case c.reachingNs > j.counted.reachingNs: // all threads have stopped
	case c.requests > j.counted.requests:
		c.reachingNs += open.length()
	default: // it began before the trace, or directly after another one
		j.addPause(span{open, jvmPauseSite})
		return
	}
	j.count(c, end)
}
