package bench

import (
	"math/rand/v2"
	"testing"

	"commitlab/bench/benchtest"
	"commitlab/engine"
)

// BenchmarkLookup measures finding a random message by its key. The data is in the page cache.
func BenchmarkLookup(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		store := newStore(b, options)
		store.fill()
		benchmarkLookup(b, store, keys, 1, keepCached)
	})
}

// BenchmarkLookupManyFiles is like BenchmarkLookup, but the keys are spread over 24 index files. A
// key that is present is found after half of them on average. An absent key is sought in all.
func BenchmarkLookupManyFiles(b *testing.B) {
	const indexFiles = 24
	var absentKeys []string
	for i := range keys {
		absentKeys = append(absentKeys, nthKey(len(keys)+i))
	}
	eachConfig(b, func(b *testing.B, options engine.Options) {
		keysPerFile := (len(keys) + indexFiles - 1) / indexFiles
		options.IndexItems = keysPerFile + 1       // the first item of a file is unused
		options.IndexSlots = max(keysPerFile/4, 1) // the chains are as long as in full files by default
		store := newStore(b, options)
		store.fill()
		b.Run("key=present", func(b *testing.B) { benchmarkLookup(b, store, keys, 1, keepCached) })
		b.Run("key=absent", func(b *testing.B) { benchmarkLookup(b, store, absentKeys, 0, keepCached) })
	})
}

// benchmarkLookup looks up random keys, each of which must have the wanted number of messages. It
// calls prepare before each lookup, and does not time that.
func benchmarkLookup(b *testing.B, store *store, keys []string, want int, prepare func()) {
	var found engine.QueryResult

	b.ReportAllocs()
	timer := benchtest.NewTimer(b)
	for b.Loop() {
		prepare()
		query := engine.Query{Topic: topic, Key: keys[rand.N(len(keys))], Limit: 1}

		timer.Start()
		err := store.Query(&found, query)
		timer.Stop()
		if err != nil || len(found.Messages) != want {
			b.Fatalf("key %s: got %d messages, want %d; error %v", query.Key, len(found.Messages), want, err)
		}
	}
	timer.Report()
}

// BenchmarkGet measures reading a batch of messages from a random position in a queue. The data is
// in the page cache.
func BenchmarkGet(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		store := newStore(b, options)
		store.fill()
		benchmarkGet(b, store, keepCached)
	})
}

// benchmarkGet reads random batches. It calls prepare before each batch, and does not time that.
func benchmarkGet(b *testing.B, store *store, prepare func()) {
	const batch = benchtest.BatchMessages
	var got engine.GetResult

	b.SetBytes(batch * benchtest.BodyBytes)
	b.ReportAllocs()
	timer := benchtest.NewTimer(b)
	for b.Loop() {
		prepare()
		first := rand.N(benchtest.Messages() - batch + 1)

		timer.Start()
		for read := 0; read < batch; read += len(got.Messages) { // old messages come in smaller results
			err := store.Get(&got, topic, queueID, int64(first+read), batch-read, nil)
			if err != nil || len(got.Messages) == 0 {
				b.Fatalf("offset %d: got %d messages; error %v", first+read, len(got.Messages), err)
			}
		}
		timer.Stop()
	}
	timer.Report()
}

// keepCached is the preparation for a read of cached data.
func keepCached() {}
