package engine_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A position is a consumer's place in a queue.
type position struct {
	store   *engine.Store
	next    int64             // the queue offset of the first unhandled message; 0 at first
	write   func(int64) error // replaces the saved offset atomically, as in a database
	savedAt time.Time
}

// advance moves past a handled message. It saves only once a second, because a flush is slow.
func (p *position) advance(next int64) error {
	p.next = next
	if time.Since(p.savedAt) < time.Second {
		return nil
	}
	return p.save()
}

// save flushes first, so that a power cut cannot leave the offset past the end of the queue.
func (p *position) save() error {
	if err := p.store.Flush(); err != nil {
		return err
	}
	p.savedAt = time.Now()
	return p.write(p.next)
}

func consumeAll(ctx context.Context, p *position, handle func(engine.StoredMessage) error) (err error) {
	defer func() { err = errors.Join(err, p.save()) }()
	for m, err := range p.store.Follow(ctx, "orders", 0, p.next) {
		if err != nil {
			return err
		}
		if err := handle(m); err != nil {
			return err
		}
		if err := p.advance(m.QueueOffset + 1); err != nil {
			return err
		}
	}
	return nil
}

func consumePaid(ctx context.Context, p *position, handle func(engine.StoredMessage) error) (err error) {
	defer func() { err = errors.Join(err, p.save()) }()
	paid := engine.Tags("paid")
	var batch engine.GetResult
	for {
		if err := p.store.Get(&batch, "orders", 0, p.next, 32, paid); err != nil {
			return err
		}
		messages, err := batch.CopyAndRelease()
		if err != nil {
			return err
		}
		for _, m := range messages {
			if err := handle(m); err != nil {
				return err
			}
			p.next = m.QueueOffset + 1
		}
		if err := p.advance(batch.Next); err != nil { // also past the messages with other tags
			return err
		}
		if err := p.store.Wait(ctx, "orders", 0, p.next); err != nil {
			return err
		}
	}
}

// putOrder puts a message with a tag.
func putOrder(store *engine.Store, tag, body string) {
	properties, err := message.Properties{}.Set(message.PropertyTags, tag)
	check(err)
	_, err = store.Put(&message.Message{Topic: "orders", Body: []byte(body), Properties: properties})
	check(err)
}

// A consumer is consumeAll or consumePaid.
type consumer func(context.Context, *position, func(engine.StoredMessage) error) error

// runUntil runs a consumer until it has printed the message with the body last. It updates *saved.
func runUntil(last string, consume consumer, store *engine.Store, saved *int64) {
	p := &position{store: store, next: *saved, write: func(next int64) error { *saved = next; return nil }}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	err := consume(ctx, p, func(m engine.StoredMessage) error {
		fmt.Printf("%d: %s\n", m.QueueOffset, m.Body)
		if string(m.Body) == last {
			stop()
		}
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		check(err)
	}
}

// A consumer stops, and later resumes at its saved position. README.md explains consumeAll.
func ExampleStore_Follow() {
	store, cleanUp := openTemp(engine.Options{})
	defer cleanUp()

	var saved int64 // a real consumer keeps this in a file or a database
	for _, order := range []string{"two books", "a lamp"} {
		putOrder(store, "paid", order)
		runUntil(order, consumeAll, store, &saved)
	}
	// Output:
	// 0: two books
	// 1: a lamp
}

// A consumer reads only the messages with one tag. README.md explains consumePaid.
func ExampleStore_Get() {
	store, cleanUp := openTemp(engine.Options{})
	defer cleanUp()

	putOrder(store, "paid", "two books")
	putOrder(store, "canceled", "a lamp")
	putOrder(store, "paid", "tea")
	runUntil("tea", consumePaid, store, new(int64))
	// Output:
	// 0: two books
	// 2: tea
}
