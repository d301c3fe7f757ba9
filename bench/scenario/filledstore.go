package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/workload"
	"commitlab/engine"
	"commitlab/engine/message"
)

// A filledStore is a store full of dispatched messages, and is the starting point of the scenarios
// that read. Its messages come from the workload generator of worker 0.
type filledStore struct {
	spec  Spec
	data  *workload.Workload
	store *engine.Store
	put   []stored // every step-th message, in the order of the puts
	step  int      // sampling interval of put; 0 means 1
}

// stored holds the location and the unique key of one stored message.
type stored struct {
	offset      int64
	queueOffset int64
	size        int32
	queue       int32
	topic       string
	key         string
}

// fill opens the store and puts messages until the run's byte budget is used up.
func (f *filledStore) fill(ctx context.Context) (err error) {
	f.spec.Workload.UniqueKeys = true
	if f.data, err = workload.New(f.spec.Workload); err != nil {
		return err
	}
	if f.store, err = engine.Open(f.spec.Dir, f.spec.Options.Options); err != nil {
		return err
	}
	if err := f.putAll(ctx); err != nil {
		return fmt.Errorf("fill the store: %w", errors.Join(err, f.store.Close()))
	}
	return nil
}

func (f *filledStore) putAll(ctx context.Context) error {
	g := f.data.Generator(0)
	var m *message.Message
	put := func() (engine.PutResult, error) { return f.store.Put(m) }
	for end := int64(0); end < f.spec.MaxBytes; {
		if err := ctx.Err(); err != nil {
			return err
		}
		m = g.Next()
		r, err := busyRetry.put(ctx, put)
		if err != nil {
			return err
		}
		end = r.End()
		key, _ := m.Properties.Get(message.PropertyUniqueKey)
		f.put = append(f.put, stored{
			offset: r.PhysicalOffset, queueOffset: r.QueueOffset, size: r.Size,
			queue: m.QueueID, topic: m.Topic, key: string(key),
		})
	}
	return awaitDispatch(ctx, f.store)
}

// Verify reads back a sample of the messages by physical offset and compares them with the
// generated workload.
func (f *filledStore) Verify(ctx context.Context) error {
	return f.verify(ctx, func(m *stored, check func(*engine.StoredMessage) error) error {
		view, err := f.store.At(m.offset)
		if err != nil {
			return err
		}
		defer view.Release()
		return check(&view.StoredMessage)
	})
}

// verify compares a sample of the messages with the generated workload. The read function must
// fetch the given message from the store and pass it to check.
func (f *filledStore) verify(ctx context.Context, read func(m *stored, check func(*engine.StoredMessage) error) error) error {
	g := f.data.Generator(0)
	for i := 0; i < len(f.put); i += max(len(f.put)/sampleSize, 1) {
		if err := ctx.Err(); err != nil {
			return err
		}
		sequence := uint64(i * max(f.step, 1))
		if err := read(&f.put[i], func(v *engine.StoredMessage) error { return g.Check(sequence, v.Topic, v.QueueID, v.Body) }); err != nil {
			return err
		}
	}
	return nil
}

// Counters returns a snapshot of the store's counters.
func (f *filledStore) Counters() any { return f.store.Snapshot() }

// Close closes the store.
func (f *filledStore) Close() error { return f.store.Close() }

// A closedStore is a store that has been filled and then closed. It is the starting point of the
// scenarios that open the store themselves or read its files directly.
type closedStore struct {
	filledStore
	messages int64
	end      int64 // end offset of the commit log
	// beforeClose, if not nil, is called after all messages are dispatched and before the store is
	// closed.
	beforeClose func() error
}

// Setup fills a store and closes it. It keeps only the sample of messages that Verify reads,
// because the full list would add garbage collection work during the measurement.
func (a *closedStore) Setup(ctx context.Context) (err error) {
	if err := a.fill(ctx); err != nil {
		return err
	}
	last := slices.MaxFunc(a.put, func(a, b stored) int { return cmp.Compare(a.offset, b.offset) })
	a.messages, a.end = int64(len(a.put)), last.offset+int64(last.size)
	a.step = max(len(a.put)/sampleSize, 1)
	var kept []stored
	for i := 0; i < len(a.put); i += a.step {
		kept = append(kept, a.put[i])
	}
	a.put = kept
	if a.beforeClose != nil {
		err = a.beforeClose()
	}
	return errors.Join(err, a.store.Close())
}

// Verify reopens the store and compares a sample of its messages with the generated workload.
func (a *closedStore) Verify(ctx context.Context) (err error) {
	if a.store, err = engine.Open(a.spec.Dir, a.spec.Options.Options); err != nil {
		return err
	}
	return errors.Join(a.filledStore.Verify(ctx), a.store.Close())
}

// Counters returns nil, because the store is closed between operations.
func (a *closedStore) Counters() any { return nil }

// Close does nothing, because the store is already closed.
func (a *closedStore) Close() error { return nil }
