package benchtest

import (
	"fmt"
	"testing"
)

// A Load describes the messages of a job. One producer writes them in batches, to each queue in turn.
// Message number n has the key "k" followed by n. Queue number q is queue q%4 of the topic "t"
// followed by q/4.
type Load struct {
	BodyBytes int
	Batch     int // messages per call
	Queues    int
	Messages  int // a multiple of Batch*Queues, so all queues have the same length
	NoKeys    bool
}

// UsualQueues is the number of queues in all loads but one.
const UsualQueues = 64

// recordOverhead is roughly what this store's log adds to the body of each message of a Load.
const recordOverhead = 135

// newLoad returns a load that fills about -job-mib of this store's log.
func newLoad(bodyBytes, batch, queues int) Load {
	if testing.Short() {
		queues /= 32
	}
	round := batch * queues
	rounds := max(*jobMiB<<20/(bodyBytes+recordOverhead)/round, 1)
	return Load{BodyBytes: bodyBytes, Batch: batch, Queues: queues, Messages: rounds * round}
}

// LogBytes returns the approximate size of the messages in this store's log.
func (l Load) LogBytes() int { return l.Messages * (l.BodyBytes + recordOverhead) }

// QueueOf returns the number of the queue that has message number n.
func (l Load) QueueOf(n int) int { return n / l.Batch % l.Queues }

// String returns the load's part of a benchmark's name.
func (l Load) String() string {
	keys := ""
	if l.NoKeys {
		keys = "/keys=none" // not at the end, where a pattern for the load with keys would match it too
	}
	return fmt.Sprintf("body=%d/batch=%d%s/queues=%d", l.BodyBytes, l.Batch, keys, l.Queues)
}
