package result

import "strings"

// Stage describes one stage of an open-loop schedule, such as a step, a section of a ramp or a
// group of bursts. The latencies of its operations are recorded under separate tags; see StageOp.
type Stage struct {
	Name   string `json:"name"`    // assigned by package pace, e.g. "step2"
	FromNs int64  `json:"from_ns"` // relative to the start of the measurement window
	ToNs   int64  `json:"to_ns"`
	Due    uint64 `json:"due"`
	// InTime is the number of the stage's operations that finished well before the stage ended.
	InTime uint64 `json:"in_time"`
	// Tail breaks down the stage's slowest operations by cause. It is nil if that was not measured.
	Tail *Tail `json:"tail,omitempty"`
}

const stageMark = "/"

// StageOp returns the name under which calls of op in one stage are recorded, for example
// "append/step2".
func StageOp(op, stage string) string { return op + stageMark + stage }

// StageOf parses a name returned by StageOp.
func StageOf(name string) (op, stage string, ok bool) { return strings.Cut(name, stageMark) }
