package result

import "strings"

// A bystander is an operation whose service times are also recorded in two groups, depending on
// whether they overlapped a disturbance such as the deletion of a file. Each group has its own tag,
// for example "append.inside.service" and "append.outside.service".
const (
	insideSuffix  = ".inside"
	outsideSuffix = ".outside"
)

// InsideOp returns the name under which calls of op that overlapped a disturbance are recorded.
func InsideOp(op string) string { return op + insideSuffix }

// OutsideOp returns the name under which calls of op that overlapped no disturbance are recorded.
func OutsideOp(op string) string { return op + outsideSuffix }

// BystanderOf parses a name returned by InsideOp or OutsideOp. For any other name, ok is false.
func BystanderOf(part string) (op string, inside, ok bool) {
	if op, ok = strings.CutSuffix(part, insideSuffix); ok {
		return op, true, true
	}
	op, ok = strings.CutSuffix(part, outsideSuffix)
	return op, false, ok
}

// Phase says when an operation ran relative to a background event: during the event, or at most
// Disturbed.MarginNs before or after it.
type Phase string

// The phases, in chronological order. If several apply to an operation, During takes precedence
// over After, and After over Before.
const (
	Before Phase = "before"
	During Phase = "during"
	After  Phase = "after"
)

// Phases lists the phases in chronological order.
var Phases = [...]Phase{Before, During, After}

// AroundOp returns the name under which calls of op in one phase of an event are recorded, for
// example "append.during/roll".
func AroundOp(op string, p Phase, event string) string { return op + "." + string(p) + "/" + event }

// AroundOf parses a name returned by AroundOp.
func AroundOf(part string) (op string, p Phase, event string, ok bool) {
	part, event, ok = strings.Cut(part, "/")
	dot := strings.LastIndexByte(part, '.')
	if !ok || dot < 0 {
		return "", "", "", false
	}
	return part[:dot], Phase(part[dot+1:]), event, true
}

// Disturbed describes the disturbances, such as file deletions, that occurred during a run.
type Disturbed struct {
	// MarginNs is how long after a disturbance an operation still counts as overlapping it.
	MarginNs int64 `json:"margin_ns"`
	Count    int   `json:"count"`   // overlapping disturbances count as one
	TimeNs   int64 `json:"time_ns"` // total duration, including margins
	// UnsortedNs is the duration of disturbances that were reported too late, so the operations
	// that overlapped them were counted as undisturbed. Lost is the number of operations that are
	// in neither group.
	UnsortedNs int64  `json:"unsorted_ns,omitempty"`
	Lost       uint64 `json:"lost,omitempty"`
}

// Bystander holds an operation's service times inside and outside of disturbances.
type Bystander struct {
	Inside  LatencyStats `json:"inside_ns"`
	Outside LatencyStats `json:"outside_ns"`
}

// groupBystanders moves the per-disturbance and per-phase entries of s.Ops to s.Bystander and
// s.Around.
func (s *Summary) groupBystanders() {
	for name, part := range s.Ops {
		if _, phase, event, ok := AroundOf(name); ok {
			if s.Around == nil {
				s.Around = make(map[string]map[Phase]LatencyStats)
			}
			if s.Around[event] == nil {
				s.Around[event] = make(map[Phase]LatencyStats)
			}
			s.Around[event][phase] = part.Service
			delete(s.Ops, name)
			continue
		}
		op, inside, ok := BystanderOf(name)
		if !ok {
			continue
		}
		if s.Bystander == nil {
			s.Bystander = make(map[string]Bystander)
		}
		b := s.Bystander[op]
		if inside {
			b.Inside = part.Service
		} else {
			b.Outside = part.Service
		}
		s.Bystander[op] = b
		delete(s.Ops, name)
	}
}
