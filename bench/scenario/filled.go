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

// filled is a store full of dispatched messages: what scenarios that read start from.
// The messages are those of the generator of worker 0.
type filled struct {
	spec  Spec
	data  *workload.Workload
	store *engine.Store
	put   []stored // by sequence; one in step of them
	step  int      // 0 means 1
}

// stored is where one message is, and its unique key.
type stored struct {
	offset      int64
	queueOffset int64
	size        int32
	queue       int32
	topic       string
	key         string
}

// fill opens the store and puts messages until the byte budget is used.
func (f *filled) fill(ctx context.Context) (err error) {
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

func (f *filled) putAll(ctx context.Context) error {
	g := f.data.Generator(0)
	var m *message.Message
	put := func() (engine.PutResult, error) { return f.store.Put(m) }
	for end := int64(0); end < f.spec.MaxBytes; {
		if err := ctx.Err(); err != nil {
			return err
		}
		m = g.Next()
		r, err := settingUp.put(ctx, put)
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

// Verify reads a sample of the messages back by physical offset and compares them
// with the workload.
func (f *filled) Verify(ctx context.Context) error {
	return f.verify(ctx, func(m *stored, check func(*engine.StoredMessage) error) error {
		view, err := f.store.At(m.offset)
		if err != nil {
			return err
		}
		defer view.Release()
		return check(&view.StoredMessage)
	})
}

// verify calls read for a sample of the messages; read passes the record of each to check.
func (f *filled) verify(ctx context.Context, read func(m *stored, check func(*engine.StoredMessage) error) error) error {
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

// Counters returns the store's own counters.
func (f *filled) Counters() any { return f.store.Snapshot() }

// Close closes the store.
func (f *filled) Close() error { return f.store.Close() }

// atRest is a filled store that is closed: what scenarios start from that open it
// themselves or read its files.
type atRest struct {
	filled
	messages int64
	end      int64 // of the log
	// beforeClose is called when all messages are dispatched; nil for nothing.
	beforeClose func() error
}

// Setup fills a store and closes it. Of the list of messages only what Verify reads
// is kept: half a million of them would be a load on the garbage collector while
// something is measured.
func (a *atRest) Setup(ctx context.Context) (err error) {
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

// Verify opens the store once more and compares a sample.
func (a *atRest) Verify(ctx context.Context) (err error) {
	if a.store, err = engine.Open(a.spec.Dir, a.spec.Options.Options); err != nil {
		return err
	}
	return errors.Join(a.filled.Verify(ctx), a.store.Close())
}

// Counters returns nil: no store is open between operations.
func (a *atRest) Counters() any { return nil }

// Close has nothing to close.
func (a *atRest) Close() error { return nil }
