package bench

import (
	"testing"
	"time"

	"commitlab/bench/benchtest"
	"commitlab/engine"
	"commitlab/engine/message"
)

// BenchmarkAppend measures a put that does not wait for the disk. The store flushes, dispatches and
// indexes in the background meanwhile.
func BenchmarkAppend(b *testing.B) {
	eachConfig(b, benchmarkPut)
}

// BenchmarkAppendParallel is like BenchmarkAppend, but eight writers compete for the log.
func BenchmarkAppendParallel(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) { benchmarkWriters(b, options, 8) })
}

// BenchmarkAppendSync measures a put that waits for the disk. Concurrent writers share their
// syncs.
func BenchmarkAppendSync(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		options.Flush = engine.FlushSync
		b.Run("writers=1", func(b *testing.B) { benchmarkPut(b, options) })
		b.Run("writers=8", func(b *testing.B) { benchmarkWriters(b, options, 8) })
		b.Run("writers=64", func(b *testing.B) { benchmarkWriters(b, options, 64) })
	})
}

func benchmarkWriters(b *testing.B, options engine.Options, writers int) {
	options.MaxLogBytes = 4 << 30 // limits disk use with a long -benchtime
	store := newStore(b, options)
	store.putFirst()
	benchtest.RunWriters(b, writers, func(n int) error {
		_, err := store.Put(nthMessage(n))
		return err
	})
}

func benchmarkPut(b *testing.B, options engine.Options) {
	store := newStore(b, options)
	b.SetBytes(benchtest.BodyBytes)
	b.ReportAllocs()
	timer := benchtest.NewTimer(b)
	for i := 0; b.Loop(); i++ {
		store.prepareForPut(i)
		m := nthMessage(i)

		timer.Start()
		_, err := store.Put(m)
		timer.Stop()
		benchtest.Check(b, err)
	}
	timer.Report()
}

// BenchmarkDispatch measures the time from the end of a put until a waiting consumer can read the
// message, in an otherwise idle store. Most of that is the time to wake the dispatcher and the
// consumer; BenchmarkDispatchBacklog measures the dispatcher's work.
func BenchmarkDispatch(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		store := newStore(b, options)
		b.ReportAllocs()
		timer := benchtest.NewTimer(b)
		for i := 0; b.Loop(); i++ {
			store.prepareForPut(i)
			put, err := store.Put(nthMessage(i))
			benchtest.Check(b, err)

			timer.Start()
			err = store.Wait(b.Context(), topic, queueID, put.QueueOffset)
			timer.Stop()
			benchtest.Check(b, err)
		}
		timer.Report()
	})
}

// BenchmarkDispatchBacklog measures how long the dispatcher takes to write 10,000 waiting messages
// to the queue and the index, during which it never pauses. It also reports the mean per message.
func BenchmarkDispatchBacklog(b *testing.B) {
	const backlog = 10_000 // divides benchtest.MaxMessages
	eachConfig(b, func(b *testing.B, options engine.Options) {
		var start time.Time
		written, took := make(chan struct{}, 1), make(chan time.Duration, 1)
		ended := b.Context().Done()
		// The callback holds the dispatcher at the first message until the others are written. The
		// clock runs on the dispatcher's goroutine, so the time to wake it is not included.
		options.OnArrived = func(_ message.Topic, _ int32, offset int64) {
			if offset%backlog == 1 { // offset 0 is the message of putFirst
				select {
				case <-written:
				case <-ended:
				}
				start = time.Now()
			} else if offset%backlog == 0 && offset > 0 {
				took <- time.Since(start)
			}
		}
		store := newStore(b, options)

		var total time.Duration
		timer := benchtest.NewTimer(b)
		for n := 0; b.Loop(); n += backlog {
			store.prepareForPut(n)
			for i := range backlog {
				_, err := store.Put(nthMessage(n + i))
				benchtest.Check(b, err)
			}
			written <- struct{}{}
			d := <-took
			timer.Record(d)
			total += d
		}
		timer.Report()
		b.ReportMetric(float64(total)/float64(b.N*backlog), "ns/message")
	})
}
