package message_test

import (
	"fmt"
	"log"

	"commitlab/engine/message"
)

// Build a message with a tag and two keys, and read them back.
func ExampleMessage() {
	m := &message.Message{Topic: "orders", Body: []byte("hello")}
	var err error
	if m.Properties, err = m.Properties.Set(message.PropertyTags, "paid"); err != nil {
		log.Fatal(err)
	}
	if m.Properties, err = m.Properties.Set(message.PropertyKeys, "order-17 user-4"); err != nil {
		log.Fatal(err)
	}

	tag, _ := m.Properties.Get(message.PropertyTags)
	fmt.Printf("tag %s\n", tag)
	for key := range m.Properties.Keys() {
		fmt.Printf("key %s\n", key)
	}
	// Output:
	// tag paid
	// key order-17
	// key user-4
}
