package torture

import (
	"cmp"
	"fmt"
	"slices"

	"commitlab/engine"
)

// violations collects one description for each failed check.
type violations []string

func (v *violations) add(format string, args ...any) { *v = append(*v, fmt.Sprintf(format, args...)) }

// maxListed limits the number of violations reported for a round, because one defect can cause
// thousands.
const maxListed = 20

// listed returns the first maxListed violations, followed by a count of the rest.
func (v violations) listed() []string {
	if more := len(v) - maxListed; more > 0 {
		return append(slices.Clone(v[:maxListed]), fmt.Sprintf("and %d more", more))
	}
	return v
}

// A loss measures the acknowledged messages that did not survive the end of a session. Losing
// messages that were not yet synced is allowed.
type loss struct {
	messages int
	bytes    int64 // commit log bytes from the first lost message to the end of the last
	allowed  int64 // commit log bytes that the session was allowed to lose
}

// compare checks the records appended since the last check, given in log order, against the puts
// that the round's sessions reported. It adds any violations to v and returns the loss of each
// session.
func compare(v *violations, l *ledger, records []storedRecord, sessions []*history) (losses []loss) {
	byID := make(map[recordID]storedRecord)
	next := make(map[engine.QueueName]int64)
	for _, r := range records {
		f := recordID{r.ID, r.Kind}
		if i, ok := l.byID[f]; ok {
			v.add("%v is stored twice, at log offsets %d and %d", r.ID, l.Records[i].Offset, r.Offset)
		} else if first, ok := byID[f]; ok {
			v.add("%v is stored twice, at log offsets %d and %d", r.ID, first.Offset, r.Offset)
		}
		byID[f] = r

		if round, number := sessionOf(r.ID.Worker); number >= len(sessions) || round != sessions[number].Round {
			v.add("%v from round %d appeared at log offset %d in a different round", r.ID, round, r.Offset)
		} else if last, ok := sessions[number].puts[r.ID]; !ok {
			v.add("%v is stored at log offset %d, but was never put", r.ID, r.Offset)
		} else if last == rejected || last == tooLarge {
			v.add("%v is stored at log offset %d, but its put was rejected", r.ID, r.Offset)
		}
		if r.Kind == delivered {
			if source, ok := byID[recordID{r.ID, waiting}]; !ok || source.Offset != r.Source {
				v.add("%v at log offset %d was delivered from log offset %d, which does not hold that delayed message", r.ID, r.Offset, r.Source)
			} else if early := dueMs(source, sessions) - r.StoreMs; early > clockLagMs {
				v.add("%v at log offset %d was delivered %d ms early", r.ID, r.Offset, early)
			}
		}
		if _, ok := next[r.Queue]; !ok {
			next[r.Queue] = int64(len(l.queues[r.Queue]))
		}
		if want := next[r.Queue]; r.QueueOffset != want {
			v.add("%v at log offset %d has queue offset %d in queue %v, want %d", r.ID, r.Offset, r.QueueOffset, r.Queue, want)
		}
		next[r.Queue] = r.QueueOffset + 1
	}
	for i, h := range sessions {
		losses = append(losses, compareAcks(v, h, h.requiredAfter(sessions[i+1:]), byID))
	}
	return losses
}

// clockLagMs is the tolerance for early delivery of a delayed message, because the clock for store
// timestamps may lag. It is well below the one-second steps between delay levels.
const clockLagMs = 500

// dueMs returns the earliest time, in Unix milliseconds, at which a delayed message may be
// delivered. That time depends on the delay levels in effect when its queue entry was written.
// Those levels are known only if the message's session shut down cleanly and no files were rebuilt
// afterwards. Otherwise dueMs returns 0.
func dueMs(waits storedRecord, sessions []*history) int64 {
	_, number := sessionOf(waits.ID.Worker)
	if number >= len(sessions) || !sessions[number].closed || slices.ContainsFunc(sessions[number+1:], func(h *history) bool { return h.Session.FileLoss != "" }) {
		return 0
	}
	return waits.StoreMs + sessions[number].Session.Overrides.delayMs(int(waits.Queue.ID)+1)
}

// compareAcks checks that the acknowledged messages of a session are stored at their acknowledged
// positions. Messages may be missing only at the end, and only past the log offset required.
func compareAcks(v *violations, h *history, required int64, byID map[recordID]storedRecord) (lost loss) {
	end := h.ackedEnd()
	lost.allowed = max(0, end-required)
	slices.SortFunc(h.acks, func(a, b put) int { return cmp.Compare(a.Offset, b.Offset) })
	var firstLost *put
	for i := range h.acks {
		a := &h.acks[i]
		r, ok := byID[recordID{a.ID, plain}]
		if !ok {
			r, ok = byID[recordID{a.ID, waiting}]
		}
		switch {
		case ok && r.Offset != a.Offset:
			v.add("%v was acknowledged at log offset %d, but is stored at %d", a.ID, a.Offset, r.Offset)
		case ok && (r.Size != a.Size || r.QueueOffset != a.QueueOffset):
			v.add("%v at log offset %d has size %d and queue offset %d, but was acknowledged with %d and %d", a.ID, a.Offset, r.Size, r.QueueOffset, a.Size, a.QueueOffset)
		case ok && firstLost != nil:
			v.add("%v at log offset %d survived, but the earlier %v at log offset %d is missing", a.ID, a.Offset, firstLost.ID, firstLost.Offset)
		case !ok:
			if firstLost == nil {
				firstLost = a
				lost.bytes = end - a.Offset
			}
			lost.messages++
			if a.end() <= required {
				v.add("%v is lost: acknowledged at log offset %d with %d bytes, and everything up to offset %d had to survive", a.ID, a.Offset, a.Size, required)
			}
		}
	}
	return lost
}
