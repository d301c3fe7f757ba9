package engine_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"commitlab/engine"
	"commitlab/engine/message"
)

const orderQueues = 4

// runBilling puts an invoice for each order, until ctx is done or a consumer fails. It returns when
// all consumers have stopped.
func runBilling(ctx context.Context, store *engine.Store) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	// After a crash, an order can come again, but none is skipped whose invoice was lost.
	bill := func(order *engine.StoredMessage) error {
		body := fmt.Appendf(nil, "invoice for %s", order.Body)
		_, err := store.Put(&message.Message{Topic: "invoices", Body: body})
		return err
	}
	var consumers sync.WaitGroup
	failures := make([]error, orderQueues)
	for id := range int32(orderQueues) {
		consumers.Go(func() {
			err := store.Consume(ctx, engine.Consumer{Name: "billing", Topic: "orders", QueueID: id}, bill)
			if !errors.Is(err, ctx.Err()) { // not context.Canceled, which a handler's own context can cause too
				failures[id] = err
				stop() // the other consumers
			}
		})
	}
	consumers.Wait()
	return errors.Join(failures...)
}

// A service has a consumer for each queue of a topic, and puts a result for each message. It is
// backed up while it runs, and then stops without losing or repeating a message.
func Example_service() {
	store, cleanUp := openTemp(engine.Options{})
	defer cleanUp() // closes the store, after the consumers have returned

	ctx, stop := context.WithCancel(context.Background()) // in a real service, signal.NotifyContext
	defer stop()
	stopped := make(chan error)
	go func() { stopped <- runBilling(ctx, store) }()

	const orders = 12
	for i := range int32(orders) {
		_, err := store.Put(&message.Message{Topic: "orders", QueueID: i % orderQueues, Body: fmt.Appendf(nil, "order %d", i)})
		check(err)
	}
	check(store.Wait(ctx, "invoices", 0, orders-1))

	backupDir, err := os.MkdirTemp("", "backup")
	check(err)
	defer os.RemoveAll(backupDir)
	check(store.Backup(backupDir))

	stop()
	check(<-stopped)
	for _, c := range store.Consumers() {
		fmt.Printf("%s is at offset %d of %s/%d, and lags by %d\n", c.Name, c.Next, c.Topic, c.QueueID, c.Lag)
	}
	// Output:
	// billing is at offset 3 of orders/0, and lags by 0
	// billing is at offset 3 of orders/1, and lags by 0
	// billing is at offset 3 of orders/2, and lags by 0
	// billing is at offset 3 of orders/3, and lags by 0
}
