package engine_test

import (
	"fmt"
	"log"
	"os"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A message is put, and read by queue and by key as soon as it is dispatched.
func Example() {
	dir, err := os.MkdirTemp("", "store")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	readable := make(chan int64, 1)
	var o engine.Options // the zero value has all defaults
	o.CommitLogFileBytes, o.MaxBodyBytes = 1<<20, 4<<10
	o.OnDispatched = func(offset int64) { readable <- offset }
	store, err := engine.Open(dir, o)
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()

	properties, err := message.Properties{}.Append(message.PropertyKeys, "order-7")
	if err != nil {
		log.Fatal(err)
	}
	put, err := store.Put(&message.Message{Topic: "orders", QueueID: 2, Body: []byte("two books"), Properties: properties})
	if err != nil {
		log.Fatal(err)
	}
	<-readable

	// Without copying: the bytes of the messages are valid until Release.
	var got engine.GetResult
	if err := store.Get(&got, "orders", 2, 0, 32, nil); err != nil {
		log.Fatal(err)
	}
	defer got.Release()
	for _, m := range got.Messages {
		fmt.Printf("%s, at its offset in the log: %v\n", m.Body, m.PhysicalOffset == put.PhysicalOffset)
	}

	// With copying: the messages are ordinary memory, and nothing is left to release.
	var found engine.QueryResult
	if err := store.Query(&found, engine.Query{Topic: "orders", Key: "order-7", Limit: 1}); err != nil {
		log.Fatal(err)
	}
	messages, err := found.CopyAndRelease()
	if err != nil {
		log.Fatal(err)
	}
	for _, m := range messages {
		fmt.Printf("%s\n", m.Body)
	}
	// Output:
	// two books, at its offset in the log: true
	// two books
}
