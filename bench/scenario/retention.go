package scenario

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine/message"
)

// retainer appends to a log of bounded size, so that files are created at one end and
// destroyed at the other for as long as it runs:
//
//	    DeleteExpired of the store itself        dispatch        put
//	log ├────────────┼───────────────────────────────┼────────────┤─►
//	      destroyed           maxLogBytes             ▲
//	                                              lookup by key, at a low fixed rate
//
// Append, dispatch and lookup are bystanders of the destructions: each is compared
// inside and outside of them.
type retainer struct {
	*appender
	data *workload.Workload

	recent  recent
	follows bool        // dispatch is on; immutable after Setup
	mostAt  int64       // bytes of the log at which the run ends: deletion does not keep up
	behind  atomic.Bool // the log is larger than mostAt

	stop    context.CancelFunc
	lookers sync.WaitGroup
	failure firstError
}

const (
	// followEvery is how many puts of a worker come to one whose dispatch is followed.
	// Following all would add to the time of the put.
	followEvery = 64
	// lookupPeriod is the time between two lookups beside the load.
	lookupPeriod = 5 * time.Millisecond
	// mostBehind is how much larger than maxLogBytes the log may get.
	mostBehind = 2 << 30
)

// errFellBehind ends a run in order.
var errFellBehind = fmt.Errorf("%w: deletion does not keep up with the writers", measure.ErrEnd)

func newRetainer(spec Spec) measure.Instance {
	if !spec.Options.DisableDispatch {
		spec.Workload.UniqueKeys = true // for the lookups
	}
	r := &retainer{
		appender: newAppender(spec, append(destroyOps, opLookup)...),
		mostAt:   min(spec.Options.MaxLogBytes, math.MaxInt64-mostBehind) + mostBehind,
	}
	r.recent.first.Store(math.MaxInt64)
	return r
}

// Setup opens the store and starts the lookups, if messages can be found.
func (r *retainer) Setup(ctx context.Context) (err error) {
	if r.data, err = workload.New(r.spec.Workload); err != nil {
		return err
	}
	if err := r.appender.Setup(ctx); err != nil {
		return err
	}
	ctx, r.stop = context.WithCancel(context.Background())
	if r.spec.Options.DisableDispatch {
		return nil
	}
	r.follows = true
	r.lookers.Go(func() {
		if err := r.lookUp(ctx); err != nil {
			r.failure.set(fmt.Errorf("lookup beside the load: %w", err))
		}
	})
	return nil
}

// Op puts the worker's next message, observes it as a roll too if it is the first of a
// file, and observes those of the followed messages that have been dispatched.
func (r *retainer) Op(w *measure.Worker) error {
	if err := r.failure.get(); err != nil {
		return err
	}
	if r.behind.Load() {
		return errFellBehind
	}
	start := w.Now()
	result, err := r.append(w)
	if err != nil {
		return err
	}
	if r.rolled(result) {
		w.Observe(opRoll, w.Now()-start)
	}
	if !r.follows {
		return nil
	}
	if last := r.writers[w.ID].last; last.sequence%followEvery == 0 {
		r.recent.add(recentMessage{awaited{end: result.End(), at: w.Now()}, w.ID, last})
	}
	if dispatched := r.store.Dispatched(); r.recent.first.Load() <= dispatched {
		r.recent.observe(w, dispatched)
	}
	return nil
}

// lookUp looks up a recent message every lookupPeriod, until the context ends.
func (r *retainer) lookUp(ctx context.Context) error {
	random := rand.New(rand.NewPCG(r.spec.Workload.Seed, 1))
	var generators []*workload.Generator // of this goroutine
	for id := range r.spec.Writers {
		generators = append(generators, r.data.Generator(id))
	}
	var reader keyReader
	tick := time.NewTicker(lookupPeriod)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		m, ok := r.recent.pick(random, r.store.Dispatched())
		if !ok {
			continue
		}
		asked := generators[m.worker].At(m.sequence)
		unique, _ := asked.Properties.Get(message.PropertyUniqueKey)
		topic, key := strings.Clone(asked.Topic), string(unique)
		start := time.Now()
		offset, err := reader.find(r.store, topic, key)
		took := time.Since(start)
		switch {
		case err != nil:
			return err
		case offset == m.physicalOffset:
			r.events.Record(opLookup, start, took)
		case m.physicalOffset >= r.store.Snapshot().CommitLog.MinOffset:
			return fmt.Errorf("%w: key %s led to offset %d, want %d", errAnswer, key, offset, m.physicalOffset)
		}
	}
}

// Counters returns the store's own counters. A log that has grown too large is noticed
// here.
func (r *retainer) Counters() any {
	snap := r.store.Snapshot()
	if log := &snap.CommitLog; log.AppendedOffset-log.MinOffset > r.mostAt {
		r.behind.Store(true)
	}
	return snap
}

// Verify compares the records that the log still has.
func (r *retainer) Verify(ctx context.Context) error {
	if err := r.failure.get(); err != nil {
		return err
	}
	return r.appender.Verify(ctx)
}

// Close ends the lookups and closes the store.
func (r *retainer) Close() error {
	r.stop()
	r.lookers.Wait()
	return r.appender.Close()
}
