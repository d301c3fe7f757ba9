package benchtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"

	"commitlab/bench/internal/configs"
	"commitlab/engine"
	"commitlab/engine/message"
)

// These are this project's store with its default options, and with none of its tuning.
var (
	Tuned = engineStore("tuned")
	Plain = engineStore("plain")
)

// engineStore returns this project's store in one of [configs.All].
func engineStore(name string) Store {
	config := configs.All[slices.IndexFunc(configs.All, func(c configs.Config) bool { return c.Name == name })]
	return Store{Name: name, Open: func(dir string, load Load) (Log, error) { return openEngine(dir, load, config.Options) }}
}

// An engineLog does the steps of the jobs on an engine.Store.
type engineLog struct {
	*engine.Store
	dir       string
	load      Load
	consumers []engine.Consumer // by queue number
	batch     []message.Message // reused by put
}

func openEngine(dir string, load Load, options engine.Options) (Log, error) {
	l := &engineLog{dir: dir, load: load, batch: make([]message.Message, load.Batch)}
	for q := range load.Queues {
		l.consumers = append(l.consumers, engine.Consumer{Name: "bench", Topic: fmt.Sprint("t", q/4), QueueID: int32(q % 4)})
	}
	body := Body(load.BodyBytes)
	for i := range l.batch {
		l.batch[i].Body = body
	}
	var err error
	l.Store, err = engine.Open(dir, configs.IgnoreDiskUsage(options))
	return l, err
}

func (l *engineLog) Do(step Step) error {
	ctx := context.Background()
	switch step {
	case Write:
		return l.write(ctx)
	case WriteLongAgo:
		return l.writeLongAgo(ctx)
	case Rewind: // costs a sync for each consumer
		return l.eachConsumer(func(c engine.Consumer) error { return l.SetPosition(c, 0) })
	case Replay:
		return l.replay(ctx)
	case Pipeline:
		return l.pipeline(ctx)
	case Find:
		return l.find()
	case Resume:
		return l.resume()
	}
	return fmt.Errorf("step %s: %w", step, errors.ErrUnsupported)
}

func (l *engineLog) eachConsumer(do func(engine.Consumer) error) error {
	for _, c := range l.consumers {
		if err := do(c); err != nil {
			return err
		}
	}
	return nil
}

// lastOffset returns the queue offset of the last message in each queue.
func (l *engineLog) lastOffset() int64 { return int64(l.load.Messages/l.load.Queues - 1) }

func (l *engineLog) write(ctx context.Context) error {
	for n := 0; n < l.load.Messages; n += l.load.Batch {
		if err := l.put(l.consumers[l.load.QueueOf(n)], n); err != nil {
			return err
		}
	}
	err := l.eachConsumer(func(c engine.Consumer) error { return l.Wait(ctx, c.Topic, c.QueueID, l.lastOffset()) })
	return errors.Join(err, l.Flush())
}

// writeLongAgo closes and opens the store after writing, which saves the wait for its next checkpoint.
func (l *engineLog) writeLongAgo(ctx context.Context) (err error) {
	options := l.Options()
	if err := errors.Join(l.write(ctx), l.Close()); err != nil {
		return err
	}
	if l.Store, err = engine.Open(l.dir, options); err != nil {
		return err
	}
	return l.put(l.consumers[0], l.load.Messages)
}

// put writes the batch that starts with message number first to a consumer's queue.
func (l *engineLog) put(to engine.Consumer, first int) (err error) {
	for i := range l.batch {
		m := &l.batch[i]
		m.Topic, m.QueueID = to.Topic, to.QueueID
		if l.load.NoKeys {
			continue
		}
		// Encoding the property in place keeps the producer from allocating.
		m.Properties = append(m.Properties[:0], message.PropertyKeys+"\x01k"...)
		m.Properties = append(strconv.AppendInt(m.Properties, int64(first+i), 10), '\x02')
	}
	if len(l.batch) == 1 {
		_, err = l.Put(&l.batch[0])
	} else {
		_, err = l.PutBatch(l.batch)
	}
	return err
}

var errEndOfQueue = errors.New("end of the queue")

// replay reads one queue after the other. The consumers then stop together, as those of a service do, and
// share the sync that saves their positions.
func (l *engineLog) replay(ctx context.Context) error {
	errs := make([]error, len(l.consumers))
	var consumers sync.WaitGroup
	stop := make(chan struct{})
	for i, c := range l.consumers {
		finished := make(chan struct{})
		finish := sync.OnceFunc(func() { close(finished) })
		consumers.Go(func() {
			defer finish()
			errs[i] = l.consume(ctx, c, func() { finish(); <-stop })
		})
		<-finished
	}
	close(stop)
	consumers.Wait()
	return errors.Join(errs...)
}

// consume reads a whole queue, and calls atEnd before its consumer stops.
func (l *engineLog) consume(ctx context.Context, c engine.Consumer, atEnd func()) error {
	next, last, body := int64(0), l.lastOffset(), l.batch[0].Body
	err := l.Consume(ctx, c, func(m *engine.StoredMessage) error {
		if m.QueueOffset != next || !bytes.Equal(m.Body, body) {
			return fmt.Errorf("got message %d with %d bytes, want message %d as it was written", m.QueueOffset, len(m.Body), next)
		}
		if next == last {
			atEnd()
			return errEndOfQueue
		}
		next++
		return nil
	})
	if errors.Is(err, errEndOfQueue) {
		return nil
	}
	return err
}

func (l *engineLog) pipeline(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	stopOnError := func(err error) {
		if err != nil {
			stop(err)
		}
	}
	var consumers sync.WaitGroup
	for _, c := range l.consumers {
		consumers.Go(func() { stopOnError(l.consume(ctx, c, func() {})) })
	}
	stopOnError(l.write(ctx))
	consumers.Wait()
	return context.Cause(ctx)
}

func (l *engineLog) find() error {
	var found engine.QueryResult
	for range Finds {
		n := rand.N(l.load.Messages)
		query := engine.Query{Topic: l.consumers[l.load.QueueOf(n)].Topic, Key: "k" + strconv.Itoa(n), Limit: 1}
		if err := l.Query(&found, query); err != nil || len(found.Messages) != 1 {
			return errors.Join(fmt.Errorf("key %s was not found", query.Key), err)
		}
	}
	return nil
}

func (l *engineLog) resume() error {
	if l.Snapshot().Recovery.Clean {
		return errors.New("the store was closed, not killed")
	}
	var got engine.GetResult
	c := l.consumers[l.load.Queues-1]
	if err := l.Get(&got, c.Topic, c.QueueID, l.lastOffset(), 1, nil); err != nil || len(got.Messages) != 1 {
		return errors.Join(errors.New("the last message is missing"), err)
	}
	return l.put(c, l.load.Messages)
}
