// Write creates a small store, and lists on standard output the messages that it must hold. pack.sh
// compiles it with the store of the newest release.
//
//	write DIR closed|killed
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"syscall"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A sent message is a line of the output. Its body is its key, followed by filler.
type sent struct {
	Topic   string
	Queue   int32
	Offset  int64 // not known for a delayed message
	Key     string
	Body    string
	Delayed bool `json:",omitempty"`
	Deleted bool `json:",omitempty"` // DeleteTopic was called after the put
	// NextFor is the name of a consumer whose position is this message.
	NextFor string `json:",omitempty"`
}

type writer struct {
	store *engine.Store
	all   []sent
}

func main() {
	dir, end := os.Args[1], os.Args[2]
	var w writer

	w.open(dir, true)
	w.putRounds(4)
	w.stopAt("billing", 21)
	check(w.store.Close())

	w.open(dir, false)
	w.put("later", 0, "1")
	check(w.store.Wait(context.Background(), "later", 0, 0))
	w.putRounds(8)
	w.put("gone", 0, "2")
	w.deleteTopic("gone")
	w.deleteTopic("again")
	w.stopAt("shipping", 13)
	w.put("later", 0, "2") // still waits when the store ends
	for i := range 60 {
		w.put("orders", int32(i%6), "")
		w.put("again", 0, "")
	}

	for _, m := range w.all {
		check(json.NewEncoder(os.Stdout).Encode(m))
	}
	if end == "killed" {
		check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	check(w.store.Close())
}

func (w *writer) open(dir string, recordCRC bool) {
	var err error
	w.store, err = engine.Open(dir, engine.Options{
		CommitLogFileBytes:    16 << 10,
		ConsumeQueueFileBytes: 400,
		IndexSlots:            16,
		IndexItems:            100,
		MaxMappedQueues:       2, // the other queues are buffered
		DelayLevels:           "1s 5s",
		FileReserved:          300_000 * time.Hour,
		DisableAppendCRC:      !recordCRC,
	})
	check(err)
}

func (w *writer) putRounds(rounds int) {
	for range rounds {
		for queue := range int32(6) {
			w.put("orders", queue, "")
		}
		for queue := range int32(2) {
			w.put("gone", queue, "")
			w.put("again", queue, "")
		}
	}
}

func (w *writer) put(topic string, queue int32, delayLevel string) {
	key := fmt.Sprint("key-", len(w.all))
	body := key + strings.Repeat(".", len(w.all)%200)
	properties, err := message.Properties(nil).Set(message.PropertyKeys, key)
	check(err)
	if delayLevel != "" {
		properties, err = properties.Set(message.PropertyDelay, delayLevel)
		check(err)
	}
	result, err := w.store.Put(&message.Message{Topic: topic, QueueID: queue, Properties: properties, Body: []byte(body)})
	check(err)
	w.all = append(w.all, sent{
		Topic: topic, Queue: queue, Offset: result.QueueOffset, Key: key, Body: body, Delayed: delayLevel != "",
	})
}

func (w *writer) deleteTopic(topic string) {
	check(w.store.DeleteTopic(topic))
	for i := range w.all {
		if w.all[i].Topic == topic {
			w.all[i].Deleted = true
		}
	}
}

// stopAt moves a consumer to the message w.all[i].
func (w *writer) stopAt(consumer string, i int) {
	m := &w.all[i]
	m.NextFor = consumer
	check(w.store.SetPosition(engine.Consumer{Name: consumer, Topic: m.Topic, QueueID: m.Queue}, m.Offset))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
