package torture

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// An eventKind is the type of an event that a child process reports. The latest event for a message
// also serves as the state of its put.
type eventKind string

const (
	putStarted       eventKind = "sending" // the put is about to start; after a crash it may or may not be stored
	putAcked         eventKind = "acked"
	putUncertain     eventKind = "uncertain" // the put failed, but the message may have been stored
	putRejected      eventKind = "rejected"  // the put failed without storing anything
	putTooLarge      eventKind = "tooLarge"  // the put was rejected because a body exceeds maxBodyBytes
	storeOpened      eventKind = "opened"    // recovery finished, and the commit log ends at Committed
	watermarkMoved   eventKind = "watermark" // the committed or flushed log offset advanced
	consumerStepped  eventKind = "step"      // a consumer is about to move; see Step
	clockTicked      eventKind = "tick"      // see tickInterval
	backupStarted    eventKind = "backingUp"
	backupFinished   eventKind = "backedUp"
	storeClosed      eventKind = "closed"    // the store was closed without error
	crashCloneSaved  eventKind = "cloned"    // power failed, and the surviving files are in the clone directory
	killAnnounced    eventKind = "dying"     // the process is about to kill itself
	conditionCovered eventKind = "tested"    // the condition described in Text has occurred
	violationFound   eventKind = "violation" // the child detected a violation, described in Text
)

// An event is one line of JSON on a child's standard output.
type event struct {
	Kind      eventKind `json:"kind"`
	Puts      []put     `json:"puts,omitempty"`
	Step      step      `json:"step,omitzero"`
	Committed int64     `json:"committed,omitempty"`
	Appended  int64     `json:"appended,omitempty"`
	Flushed   int64     `json:"flushed,omitempty"`
	Text      string    `json:"text,omitempty"`
}

// A put identifies a message that a child process tried to store, in a report to the parent
// process. Its offsets and size are set only if the store acknowledged it.
type put struct {
	ID          messageID
	Offset      int64 `json:",omitempty"`
	QueueOffset int64 `json:",omitempty"`
	Size        int64 `json:",omitempty"`
}

func (p put) end() int64 { return p.Offset + p.Size }

// A reporter sends events to the parent process. Each event is a single write to a pipe, so a crash
// does not leave a partial event. It is safe for concurrent use.
type reporter struct {
	mu      sync.Mutex
	out     *json.Encoder // guarded by mu
	covered sync.Map      // the conditions that have been reported
}

func newReporter(w io.Writer) *reporter { return &reporter{out: json.NewEncoder(w)} }

// report sends one event. It ignores write errors, which mean that the parent has stopped reading.
// The child then exits when its standard input closes.
func (r *reporter) report(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.out.Encode(e)
}

// reportLast sends the result of makeEvent as the final event of the process. It deliberately never
// unlocks r.mu, so that no other goroutine can report anything once makeEvent has started.
func (r *reporter) reportLast(makeEvent func() event) {
	r.mu.Lock()
	_ = r.out.Encode(makeEvent()) // an error means that the parent has stopped reading
}

func (r *reporter) reportViolation(format string, args ...any) {
	r.report(event{Kind: violationFound, Text: fmt.Sprintf(format, args...)})
}

// reportCoveredIf tells the parent process that the test has covered a condition, if occurred is
// true.
func (r *reporter) reportCoveredIf(condition string, occurred bool) {
	if occurred {
		r.reportCovered(condition)
	}
}

// reportCovered tells the parent process that the test has covered a condition, such as "shortage
// of space". Each condition is sent only once, so the summary counts the processes in which it
// occurred.
func (r *reporter) reportCovered(condition string) {
	if _, alreadyReported := r.covered.LoadOrStore(condition, true); !alreadyReported {
		r.report(event{Kind: conditionCovered, Text: condition})
	}
}
