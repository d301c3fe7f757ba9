package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"commitlab/engine/internal/consumer"
)

// A Consumer is a named reader of one queue, whose position the store keeps. Name, Topic and QueueID
// together identify it, so one name can have a position in each of several queues.
type Consumer struct {
	Name    string // 1 to 255 bytes of UTF-8
	Topic   string
	QueueID int32
	// Filter, if not nil, selects the messages. The position moves past the others.
	Filter Filter
}

const maxConsumerNameBytes = 255

func (c Consumer) key() consumer.Key {
	return consumer.Key{Name: c.Name, Topic: c.Topic, QueueID: c.QueueID}
}

// Position returns the queue offset of the next message for c. known is false for a new consumer.
func (s *Store) Position(c Consumer) (next int64, known bool) { return s.positions.Next(c.key()) }

// A ConsumerStatus says how far a consumer has got. Its Filter is nil, because the store keeps none.
type ConsumerStatus struct {
	Consumer
	Next int64 // see [Store.Position]
	Lag  int64 // messages from Next on, including those that have expired or that a filter will reject
}

// Consumers returns all consumers that have a position, whether or not they are running. They are
// sorted by topic, queue ID and name.
func (s *Store) Consumers() []ConsumerStatus {
	positions := s.positions.All()
	all := make([]ConsumerStatus, 0, len(positions))
	for key, next := range positions {
		_, end := s.QueueBounds(key.Topic, key.QueueID)
		firstUnread := max(next, s.deleted.NextOffset(key.Topic, key.QueueID))
		all = append(all, ConsumerStatus{
			Consumer: Consumer{Name: key.Name, Topic: key.Topic, QueueID: key.QueueID},
			Next:     next,
			Lag:      max(end-firstUnread, 0), // SetPosition can pass messages that are not dispatched yet
		})
	}
	slices.SortFunc(all, func(a, b ConsumerStatus) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.QueueID, b.QueueID), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// SetPosition makes c continue at the queue offset next, and saves that. The consumer may be new, so
// the end of the queue makes it start with the next message. A move forward first flushes the log, so
// that the position never reaches the disk before a message that was put earlier.
//
// The error is [ErrConsumerRunning] during a call of Consume for c, [ErrInvalidArgument] if next is
// negative or greater than the offset that Put would assign next, or [ErrClosing]. After any other
// error the position has moved, and the store keeps trying to save it.
func (s *Store) SetPosition(c Consumer, next int64) error {
	return s.withPosition(c, func(p *consumer.Position) error {
		if err := s.checkAssigned(context.Background(), c.Topic, c.QueueID, next); err != nil {
			return err
		}
		return classify(p.Set(next))
	})
}

// ForgetConsumer removes the position of c, which then counts as new. It is no error if c has none.
// The errors are those of [Store.SetPosition].
func (s *Store) ForgetConsumer(c Consumer) error {
	return s.withPosition(c, func(p *consumer.Position) error { return classify(p.Forget()) })
}

// withPosition calls use with the position of c, which no other call can change meanwhile.
func (s *Store) withPosition(c Consumer, use func(*consumer.Position) error) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("consumer %q of queue %s/%d: %w", c.Name, c.Topic, c.QueueID, err)
		}
	}()
	if c.Name == "" || len(c.Name) > maxConsumerNameBytes || !utf8.ValidString(c.Name) {
		return fmt.Errorf("%w: the name must have 1 to %d bytes of UTF-8", ErrInvalidArgument, maxConsumerNameBytes)
	}
	if s.reader.IsClosing() {
		return ErrClosing
	}
	if err := s.checkQueueName(c.Topic, c.QueueID); err != nil {
		return err
	}
	p, err := s.positions.Acquire(c.key())
	if err != nil {
		return err
	}
	defer p.Release()
	return use(p)
}
