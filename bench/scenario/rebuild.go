package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// rebuilder times how long the store takes to build queues and index from its log.
// One operation is the whole log.
type rebuilder struct{ atRest }

// noteMessages is the name under which a rebuild notes how many messages it
// dispatched.
const noteMessages = "messages"

func newRebuilder(spec Spec) measure.Instance {
	return &rebuilder{atRest{filled: filled{spec: spec}}}
}

// Op removes queues and index and opens the store. It observes the time of dispatch
// per message and the time of the opening per MiB of log.
func (r *rebuilder) Op(w *measure.Worker) error {
	for _, derived := range []string{"consumequeue", "index"} {
		if err := os.RemoveAll(filepath.Join(r.spec.Dir, derived)); err != nil {
			return err
		}
	}
	start := w.Now()
	s, err := engine.Open(r.spec.Dir, r.spec.Options.Options)
	if err != nil {
		return err
	}
	open := w.Now() - start
	snap := s.Snapshot()
	w.Note(noteMessages, snap.Dispatched)
	if snap.Dispatched < r.messages {
		err = fmt.Errorf("%w: dispatched %d of %d messages", errAnswer, snap.Dispatched, r.messages)
	} else {
		w.Observe(opDispatchMessage, time.Duration(snap.Recovery.DispatchNs/snap.Dispatched))
		w.Observe(opRebuildMiB, perMiB(open, snap.Recovery.EndOffset))
	}
	return errors.Join(err, s.Close())
}
