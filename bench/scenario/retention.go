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

// A retainer appends to a commit log of limited size, so the store continually creates new files
// and deletes old ones:
//
//	         deleted by retention                dispatch        put
//	log ├────────────┼───────────────────────────────┼────────────┤─►
//	                          maxLogBytes             ▲
//	                                              lookup by key, at a low fixed rate
//
// Reports compare the latency of append, dispatch and lookup during deletions with their latency at
// other times.
type retainer struct {
	*appender
	data *workload.Workload

	recent  recent
	follows bool        // whether dispatch is on; immutable after Setup
	maxSize int64       // commit log size at which the run ends because deletion is too slow
	behind  atomic.Bool // the commit log has exceeded maxSize

	stop    context.CancelFunc
	lookups sync.WaitGroup
	failure firstError
}

const (
	// followEvery is the number of puts per dispatch latency sample. Sampling every put would slow
	// the puts down.
	followEvery = 64
	// lookupPeriod is the time between two background lookups in the retention scenarios.
	lookupPeriod = 5 * time.Millisecond
	// maxExcessBytes is how far the commit log may grow beyond maxLogBytes before the run ends.
	maxExcessBytes = 2 << 30
)

// errFellBehind ends a run early, without failing it, when files are written faster than they are
// deleted.
var errFellBehind = fmt.Errorf("%w: file deletion cannot keep up with the writers", measure.ErrEnd)

func newRetainer(spec Spec) measure.Instance {
	if !spec.Options.DisableDispatch {
		spec.Workload.UniqueKeys = true // lookups need unique keys
	}
	r := &retainer{
		appender: newAppender(spec, append(destroyOps, opLookup)...),
		maxSize:  min(spec.Options.MaxLogBytes, math.MaxInt64-maxExcessBytes) + maxExcessBytes,
	}
	r.recent.first.Store(math.MaxInt64)
	return r
}

// Setup opens the store and, if dispatch is on, starts the background lookups.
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
	r.lookups.Go(func() {
		if err := r.lookUp(ctx); err != nil {
			r.failure.set(fmt.Errorf("background lookup: %w", err))
		}
	})
	return nil
}

// Op puts the worker's next message, and also records it as a roll if it started a new file. It
// then records the latency of sampled messages that have been dispatched.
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

// lookUp looks up a recent message by key every lookupPeriod until ctx is canceled.
func (r *retainer) lookUp(ctx context.Context) error {
	random := rand.New(rand.NewPCG(r.spec.Workload.Seed, 1))
	var generators []*workload.Generator // separate from the workers' generators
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
			return fmt.Errorf("%w: key %s was found at offset %d, want %d (-1 means not found)", errWrongResult, key, offset, m.physicalOffset)
		}
	}
}

// Counters returns a snapshot of the store's counters. It also checks whether the commit log has
// grown too large, which keeps that check out of the timed operation.
func (r *retainer) Counters() any {
	snap := r.store.Snapshot()
	if log := &snap.CommitLog; log.AppendedOffset-log.MinOffset > r.maxSize {
		r.behind.Store(true)
	}
	return snap
}

// Verify returns any error of the background lookups, and checks a sample of the records that have
// not been deleted.
func (r *retainer) Verify(ctx context.Context) error {
	if err := r.failure.get(); err != nil {
		return err
	}
	return r.appender.Verify(ctx)
}

// Close stops the background lookups and closes the store.
func (r *retainer) Close() error {
	r.stop()
	r.lookups.Wait()
	return r.appender.Close()
}
