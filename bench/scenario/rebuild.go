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

// A rebuilder measures how long the store takes to rebuild its consume queues and index. Each
// operation processes the whole commit log.
type rebuilder struct{ closedStore }

// noteMessages labels the number of dispatched messages in the outlier record of a rebuild.
const noteMessages = "messages"

func newRebuilder(spec Spec) measure.Instance {
	return &rebuilder{closedStore{filledStore: filledStore{spec: spec}}}
}

// Op deletes the consume queues and the index and opens the store. It records the dispatch time per
// message and the time of Open per MiB of commit log.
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
		err = fmt.Errorf("%w: dispatched %d of %d messages", errWrongResult, snap.Dispatched, r.messages)
	} else {
		w.Observe(opDispatchMessage, time.Duration(snap.Recovery.DispatchNs/snap.Dispatched))
		w.Observe(opRebuildMiB, perMiB(open, snap.Recovery.EndOffset))
	}
	return errors.Join(err, s.Close())
}
