package report

import (
	"fmt"
	"strings"
)

// limits states what the figures do not show, as far as it holds for this
// report.
func (r *Report) caveats() []string {
	out := []string{
		"One machine, one disk, one moment: the ratios may be other on yours. Run the study there.",
		"The largest value is a single operation; it says that such a thing happens and not how often.",
	}
	closed, async, peers, pressed, compared := false, false, false, false, false
	for _, g := range r.groups {
		for _, p := range g.Comparisons {
			compared = compared || p.Enough && p.Paired
		}
		closed = closed || g.Closed
		pressed = pressed || g.Pressure != ""
		for _, c := range g.Cells {
			async = async || strings.Contains(c.Options["flush"], "async")
			peers = peers || c.IsPeer()
		}
	}
	if compared {
		out = append(out, "Ratios are Hodges–Lehmann estimates over the blocks, with the exact 95 % interval of the signed-rank test. A ratio is no statement about the configuration beyond these blocks.")
	}
	if peers {
		out = append(out, "A peer is another program on another runtime, which generates its load there: its distance to the others is that of both, with its runtime's pauses in it, and not of one option.")
	}
	if closed {
		out = append(out, "A closed loop slows down together with what it measures, so that a stall costs it one slow operation. Its percentiles do not show what a client that comes at its own time would see.")
	}
	if async {
		out = append(out, "With asynchronous flush an operation ends before its message is on disk: a power cut loses what was not yet synced. Such figures do not compare with those of synchronous flush.")
	}
	out = append(out, "The generator runs inside the process it measures and shares its processors; the share started late, lag and hiccups show how much that disturbed it.")
	met := r.cgroupUsage()
	if met.hits > 0 {
		out = append(out, fmt.Sprintf("While this was measured, the control group reached its memory limit %s: the kernel freed pages, of the store too, and that is in the figures.", plural(int(met.hits), "time")))
	}
	if pressed {
		return append(out, "What went on beside the load did what the table of pressure says, and no more; what it was meant to stand for may do otherwise.")
	}
	if met.hits > 0 || met.shortOfMemory() {
		return out
	}
	return append(out, "Nothing here was measured under memory pressure, on a full disk, or beside other load, unless the scenario says so.")
}
