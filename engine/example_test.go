package engine_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// openTemp opens a store with small files in a temporary directory. The returned function closes
// the store and removes the directory.
func openTemp(o engine.Options) (*engine.Store, func()) {
	dir, err := os.MkdirTemp("", "store")
	check(err)
	o.CommitLogFileBytes, o.IndexSlots, o.IndexItems = 1<<20, 1000, 4000
	o.DiskWarningPercent = 100 // accept puts even if the disk is more than 90 % full
	o.Logger = slog.New(slog.DiscardHandler)
	store, err := engine.Open(dir, o)
	check(err)
	return store, func() {
		check(store.Close())
		check(os.RemoveAll(dir))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A producer puts three messages while a consumer follows the queue.
func Example() {
	store, cleanUp := openTemp(engine.Options{})
	defer cleanUp()

	go func() {
		for _, order := range []string{"two books", "a lamp", "tea"} {
			_, err := store.Put(&message.Message{Topic: "orders", Body: []byte(order)})
			check(err)
		}
	}()

	for m, err := range store.Follow(context.Background(), "orders", 0, 0) {
		check(err)
		fmt.Printf("%d: %s\n", m.QueueOffset, m.Body)
		if m.QueueOffset == 2 {
			break
		}
	}
	// Output:
	// 0: two books
	// 1: a lamp
	// 2: tea
}

// With synchronous flush, Put returns only when the message is on disk.
func Example_synchronousFlush() {
	store, cleanUp := openTemp(engine.Options{Flush: engine.FlushSync})
	defer cleanUp()

	put, err := store.Put(&message.Message{Topic: "payments", Body: []byte("12.50 EUR")})
	check(err)
	fmt.Println("durable:", store.Snapshot().CommitLog.FlushedOffset >= put.End())
	// Output:
	// durable: true
}

func ExampleStore_Query() {
	store, cleanUp := openTemp(engine.Options{})
	defer cleanUp()

	properties, err := message.Properties{}.Set(message.PropertyKeys, "order-7")
	check(err)
	put, err := store.Put(&message.Message{Topic: "orders", Body: []byte("two books"), Properties: properties})
	check(err)
	check(store.Wait(context.Background(), "orders", 0, put.QueueOffset)) // until the key is indexed

	var found engine.QueryResult
	check(store.Query(&found, engine.Query{Topic: "orders", Key: "order-7", Limit: 10}))
	for _, m := range found.Messages {
		fmt.Printf("%s\n", m.Body)
	}
	// Output:
	// two books
}

// The store deletes the oldest files in the background when the log exceeds its size limit.
func Example_retention() {
	store, cleanUp := openTemp(engine.Options{FileReserved: 48 * time.Hour, MaxLogBytes: 2 << 20})
	defer cleanUp()

	for range 3 { // each message needs a file of its own
		_, err := store.Put(&message.Message{Topic: "images", Body: make([]byte, 900<<10)})
		check(err)
	}
	check(store.Flush()) // only durable files are deleted
	for {
		if first, next := store.QueueBounds("images", 0); first > 0 && next == 3 {
			fmt.Printf("the queue has the offsets %d to %d\n", first, next-1)
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	// Output:
	// the queue has the offsets 1 to 2
}
