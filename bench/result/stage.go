package result

import "strings"

// Stage describes one part of a varying load, such as a rate step, a section of a ramp or a group
// of bursts. Each stage has its own latency histograms; see StageOp.
type Stage struct {
	Name   string `json:"name"`    // assigned by package pace, e.g. "step2"
	FromNs int64  `json:"from_ns"` // relative to the start of the measurement window
	ToNs   int64  `json:"to_ns"`
	Due    uint64 `json:"due"`
	// InTime is the number of the stage's operations that succeeded before the stage ended.
	InTime uint64 `json:"in_time"`
	// Tail breaks down the stage's slowest operations by cause. It is nil if that was not measured.
	Tail *Tail `json:"tail,omitempty"`
}

const stageMark = "/"

// StageOp returns the name for the latencies of op during one stage of a varying load, such as
// "append/step2".
func StageOp(op, stage string) string { return op + stageMark + stage }

// StageOf splits a name such as "append/step2" into the operation and the load stage.
func StageOf(name string) (op, stage string, ok bool) { return strings.Cut(name, stageMark) }
