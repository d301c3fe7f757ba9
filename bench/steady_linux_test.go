package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/benchtest"
	"commitlab/engine"
	"commitlab/engine/message"
)

// BenchmarkSteady sends messages at an ordinary rate to a waiting consumer. It reports the time from
// the start of a put until the consumer has the message, and the CPU time of the whole process.
//
// Two floors come first. With config=none, the producer only waits for its turns, so subtract that
// CPU time from the others. With config=pwrite, it writes to a file and sends on a channel.
func BenchmarkSteady(b *testing.B) {
	eachRate := func(b *testing.B, open func(*testing.B, *sync.WaitGroup, consumeFunc) putFunc) {
		for _, rate := range []int{100, 1000, 5000} {
			b.Run(fmt.Sprint("rate=", rate), func(b *testing.B) { benchmarkSteady(b, rate, open) })
		}
	}
	b.Run("config=none", func(b *testing.B) { eachRate(b, openNothing) })
	b.Run("config=pwrite", func(b *testing.B) { eachRate(b, openFileAndChannel) })
	eachConfig(b, func(b *testing.B, options engine.Options) {
		eachRate(b, func(b *testing.B, running *sync.WaitGroup, consume consumeFunc) putFunc {
			return openConsumedStore(b, options, running, consume)
		})
	})
}

// An open function returns a putFunc, each of whose messages reaches the consumeFunc. Its goroutines
// join the wait group, and end with the benchmark's context.
type (
	putFunc     func(n int, body []byte) error
	consumeFunc func(body []byte)
)

func benchmarkSteady(b *testing.B, rate int, open func(*testing.B, *sync.WaitGroup, consumeFunc) putFunc) {
	warmUp := rate / 2 // messages; the store needs them to adapt to the rate
	if testing.Short() {
		warmUp = 1
	}
	began, timer := time.Now(), benchtest.NewTimer(b)
	var running, unconsumed sync.WaitGroup
	consumed := 0
	put := open(b, &running, func(body []byte) {
		defer unconsumed.Done()
		if consumed++; consumed > warmUp {
			timer.Record(time.Since(began) - time.Duration(binary.NativeEndian.Uint64(body)))
		}
	})
	b.Cleanup(running.Wait)

	awaitTurn, body, sent := newPacer(b, rate), benchtest.Body(benchtest.BodyBytes), 0
	send := func() {
		awaitTurn()
		unconsumed.Add(1)
		binary.NativeEndian.PutUint64(body, uint64(time.Since(began)))
		benchtest.Check(b, put(sent, body))
		sent++
	}
	for range warmUp {
		send()
	}
	cpuBefore := processCPU(b)
	for b.Loop() {
		send()
	}
	unconsumed.Wait()
	b.ReportMetric(float64(processCPU(b)-cpuBefore)/float64(b.N), "cpu-ns/op")
	timer.Report()
}

func processCPU(b *testing.B) time.Duration {
	used := usage(b)
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// newPacer returns a function that returns rate times per second. It waits in Go's network poller, as
// a server does for its requests. Go's own timers would wake it together with the store's loops.
func newPacer(b *testing.B, rate int) (awaitTurn func()) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	benchtest.Check(b, err)
	clock := os.NewFile(uintptr(fd), "timerfd")
	b.Cleanup(func() { benchtest.Check(b, clock.Close()) })
	period := unix.NsecToTimespec(int64(time.Second) / int64(rate))
	benchtest.Check(b, unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: period, Value: period}, nil))
	var turns uint64
	var expirations [8]byte
	return func() {
		if turns == 0 {
			_, err := clock.Read(expirations[:])
			benchtest.Check(b, err)
			turns = binary.NativeEndian.Uint64(expirations[:])
		}
		turns--
	}
}

func openNothing(_ *testing.B, _ *sync.WaitGroup, consume consumeFunc) putFunc {
	return func(_ int, body []byte) error { consume(body); return nil }
}

// openFileAndChannel syncs its file as often as the store does by default.
func openFileAndChannel(b *testing.B, running *sync.WaitGroup, consume consumeFunc) putFunc {
	f, err := os.Create(filepath.Join(benchtest.Dir(b), "log"))
	benchtest.Check(b, err)
	b.Cleanup(func() { benchtest.Check(b, f.Close()) })
	ctx, heads := b.Context(), make(chan [8]byte, 1024)
	context.AfterFunc(ctx, func() { close(heads) })
	running.Go(func() {
		for head := range heads {
			consume(head[:])
		}
	})
	running.Go(func() {
		for {
			select {
			case <-time.After(500 * time.Millisecond):
				if err := f.Sync(); err != nil {
					b.Error(err)
				}
			case <-ctx.Done():
				return
			}
		}
	})
	return func(n int, body []byte) error {
		_, err := f.WriteAt(body, int64(n*len(body)))
		heads <- [8]byte(body)
		return err
	}
}

func openConsumedStore(b *testing.B, options engine.Options, running *sync.WaitGroup, consume consumeFunc) putFunc {
	store, ctx := newStore(b, options), b.Context()
	running.Go(func() {
		c := engine.Consumer{Name: "bench", Topic: topic, QueueID: queueID}
		err := store.Consume(ctx, c, func(m *engine.StoredMessage) error { consume(m.Body); return nil })
		if ctx.Err() == nil {
			panic(err) // the producer would wait forever
		}
	})
	var m message.Message
	return func(n int, body []byte) error {
		m = *nthMessage(n)
		m.Body = body
		_, err := store.Put(&m)
		return err
	}
}
