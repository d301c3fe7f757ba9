package engine_test

import (
	"encoding/json"
	"expvar"
	"fmt"

	"commitlab/engine"
	"commitlab/engine/message"
)

// Package expvar publishes the counters as JSON. A program that serves http.DefaultServeMux shows
// them at /debug/vars.
func ExampleStore_Snapshot_expvar() {
	store, cleanUp := openTemp(engine.Options{Flush: engine.FlushSync})
	defer cleanUp()
	expvar.Publish("store", expvar.Func(func() any { return store.Snapshot() }))

	_, err := store.Put(&message.Message{Topic: "orders", Body: []byte("tea")})
	check(err)

	var published engine.Snapshot // as a monitoring system would read it
	check(json.Unmarshal([]byte(expvar.Get("store").String()), &published))
	fmt.Println("the log was synced:", published.LogSyncs.Count > 0)
	fmt.Println("time spent waiting for dispatch:", published.PutWaits.DispatchBacklog.Total)
	// Output:
	// the log was synced: true
	// time spent waiting for dispatch: 0s
}
