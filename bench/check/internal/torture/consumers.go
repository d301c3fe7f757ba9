package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

// These are the names of the consumers. The slow one falls behind, so retention overtakes it.
const (
	plainConsumer  = "all"
	taggedConsumer = "tagged"
	slowConsumer   = "slow"
	relayConsumer  = "relay"

	consumedTag      = "tag-1"
	slowHandlerDelay = 100 * time.Millisecond
)

// A consumerID identifies one of the test's consumers.
type consumerID struct {
	Name  string
	Queue engine.QueueName
}

func (id consumerID) String() string {
	return fmt.Sprintf("consumer %q of queue %v", id.Name, id.Queue)
}

func (id consumerID) hasFilter() bool { return strings.HasSuffix(id.Name, taggedConsumer) }

func (id consumerID) consumer() engine.Consumer {
	c := engine.Consumer{Name: id.Name, Topic: id.Queue.Topic, QueueID: id.Queue.ID}
	if id.hasFilter() {
		c.Filter = engine.Tags(consumedTag)
	}
	return c
}

// wants reports whether the consumer must get a message with these properties.
func (id consumerID) wants(properties message.Properties) bool {
	tag, _ := properties.Get(message.PropertyTags)
	return !id.hasFilter() || string(tag) == consumedTag
}

// allConsumers returns a plain consumer for each queue, a tagged and a slow one for each topic, and
// the relays.
func allConsumers() (ids []consumerID) {
	for i := range topicCount {
		queue := func(id int32) engine.QueueName { return engine.QueueName{Topic: topicName(i), ID: id} }
		for id := range int32(queuesPerTopic) {
			ids = append(ids, consumerID{plainConsumer, queue(id)})
		}
		ids = append(ids, consumerID{taggedConsumer, queue(1)}, consumerID{slowConsumer, queue(2)})
	}
	return append(ids, relayIDs()...)
}

// A step moves a consumer past one message, or past those that an error has told it about.
type step struct {
	Consumer   consumerID
	Kind       stepKind
	From, Next int64     // the queue offsets [From, Next)
	Message    messageID // if handled
	RecordEnd  int64     // if handled, the log offset after the record
	Result     put       `json:",omitzero"` // if a relay has put one
	LogStart   int64     // if missed, where the log began after the error
}

type stepKind string

const (
	handled stepKind = "handled"
	missed  stepKind = "missed"
	corrupt stepKind = "corrupt"
)

// consume runs a consumer as a program would that skips missed and corrupt messages. It calls report
// before each step, so the consumer's position is never past what has been reported. It returns the
// first error that it cannot skip, or that of report.
//
// Of a record that overlaps corruption, only the body must be intact: without appendCRC, no checksum
// covers the properties.
func (c *content) consume(
	ctx context.Context, s *engine.Store, id consumerID, corruption logRange, report func(step) error,
) error {
	consumer := id.consumer()
	for {
		next, _ := s.Position(consumer)
		err := s.Consume(ctx, consumer, func(m *engine.StoredMessage) error {
			r, err := c.verifyRecord(&m.Record)
			if corruption.overlaps(r) && bytes.Equal(m.Body, c.message(r.ID).Body) {
				err = nil
			}
			inOrder := r.QueueOffset == next || r.QueueOffset > next && id.hasFilter()
			switch {
			case err != nil:
				return err
			case r.Queue != id.Queue || !inOrder || !id.wants(m.Properties):
				return fmt.Errorf("at position %d, the handler got %v, which has offset %d of queue %v and the properties %q",
					next, r.ID, r.QueueOffset, r.Queue, m.Properties)
			}
			next = r.QueueOffset + 1
			return report(step{Consumer: id, Kind: handled, From: r.QueueOffset, Next: next, Message: r.ID, RecordEnd: r.end()})
		})
		next, _ = s.Position(consumer)
		skip := step{Consumer: id, Kind: corrupt, From: next, Next: next + 1}
		if gone, ok := errors.AsType[*engine.MissedError](err); ok {
			skip.Kind, skip.From, skip.Next = missed, gone.Next-gone.Count, gone.Next
			skip.LogStart = s.Snapshot().CommitLog.MinOffset
		} else if !isCorruption(err) {
			return err
		}
		if err := report(skip); err != nil {
			return err
		}
		if err := s.SetPosition(consumer, skip.Next); err != nil {
			return err
		}
	}
}

// startConsumers runs the consumers until stop is called. When it returns, each has a saved
// position. Called before the first put, it thus makes a new consumer start at offset 0.
func (c *child) startConsumers(s *engine.Store) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	canceled, cancelNow := context.WithCancel(ctx)
	cancelNow()
	var registered, running sync.WaitGroup
	for _, id := range allConsumers() {
		registered.Go(func() { c.runConsumer(canceled, s, id) })
	}
	registered.Wait()
	for _, id := range allConsumers() {
		if id.Name != slowConsumer || !c.Session.NoSlowConsumers {
			running.Go(func() { c.runConsumer(ctx, s, id) })
		}
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// runConsumer runs a consumer and reports its steps, until ctx is done. It starts the consumer again
// after an error that the injected faults explain.
func (c *child) runConsumer(ctx context.Context, s *engine.Store, id consumerID) {
	for {
		err := c.content.consume(ctx, s, id, logRange{}, func(st step) error {
			if st.Kind == corrupt {
				c.reportViolation("%v was told that the intact message at offset %d is corrupt", id, st.From)
			}
			if id.Name == slowConsumer {
				time.Sleep(slowHandlerDelay)
			}
			if relay := c.relays[id]; relay != nil {
				if err := relay.putResult(ctx, &st); err != nil {
					return err
				}
			}
			c.report(event{Kind: consumerStepped, Step: st})
			return nil
		})
		resource := c.Session.Shortage.Resource
		lacksSpace := c.Session.Ending == endDiskFull || resource == diskSpace
		switch {
		case errors.Is(err, context.Canceled):
			return
		case resource == descriptors && isShortageError(err, resource):
		case lacksSpace && (errors.Is(err, engine.ErrDispatchBehind) || errors.Is(err, engine.ErrDiskFull)):
		case c.Session.Ending == endSyncFail && errors.Is(err, engine.ErrSyncFailed): // SetPosition flushes the log
		default:
			c.reportViolation("unexpected error: %v", err)
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// positions holds the queue offset of each consumer's next message.
type positions map[consumerID]int64

// savedPositions reads the positions from the files of a closed store.
func savedPositions(dir string) (positions, error) {
	list, err := enginetest.Layout(dir).LoadConsumers()
	saved := make(positions)
	for _, p := range list {
		saved[consumerID{p.Name, engine.QueueName{Topic: p.Topic, ID: p.QueueID}}] = p.Next
	}
	return saved, err
}

// openStore opens a store, and fails unless each consumer resumes at its saved position. Open moves
// a position back that is ahead of the log, which no crash may make necessary.
func openStore(dir string, o engine.Options) (*engine.Store, error) {
	saved, err := savedPositions(dir)
	if err != nil {
		return nil, err
	}
	s, err := engine.Open(dir, o)
	if err != nil {
		return nil, err
	}
	for id, want := range saved {
		if next, _ := s.Position(id.consumer()); next != want {
			return nil, errors.Join(fmt.Errorf("%v resumes at offset %d, but %d was saved", id, next, want), s.Close())
		}
	}
	return s, nil
}
