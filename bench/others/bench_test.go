package others

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"commitlab/bench/benchtest"
)

// A log stores message bodies at the positions 0, 1, 2 and so on.
type log interface {
	// append stores a body at the next position, which the caller passes.
	append(position int, body []byte) error
	// load stores n copies of a body in an empty log, and leaves no work for the background.
	load(n int, body []byte) error
	// get reads n messages from a position, and returns the total size of their bodies.
	get(position, n int) (bytes int, err error)
	Close() error
}

// loadBatch is the size of the batches in which load writes. A sync for each message would take too long.
const loadBatch = 1000

// A batchLog is a log that can write several messages in one call.
type batchLog interface {
	// appendBatch stores n copies of a body, starting at the next position.
	appendBatch(position, n int, body []byte) error
	// sync waits until all messages are on disk.
	sync() error
}

// writeAll stores n copies of a body in an empty log, and syncs it.
func writeAll(l batchLog, n, batch int, body []byte) error {
	for position := 0; position < n; position += batch {
		if err := l.appendBatch(position, min(batch, n-position), body); err != nil {
			return err
		}
	}
	return l.sync()
}

// An opener creates a log in an empty directory. With sync, every append waits for the disk.
type opener func(dir string, sync bool) (log, error)

func TestMain(m *testing.M) {
	if benchtest.Setup(stores...) {
		fmt.Print(workLeftOut)
		stores = slices.Insert(stores, 1, javaStores()...)
	}
	benchtest.Run(m)
}

func BenchmarkAppend(b *testing.B) {
	b.Run("config=bare-file", func(b *testing.B) { benchmarkAppend(b, openFile, false) })
	b.Run("config=pebble", func(b *testing.B) { benchmarkAppend(b, openPebble, false) })
}

func BenchmarkAppendSync(b *testing.B) {
	b.Run("config=bare-file/writers=1", func(b *testing.B) { benchmarkAppend(b, openFile, true) })
	b.Run("config=bare-file/writers=64", func(b *testing.B) {
		f, err := openGroupFile(benchtest.Dir(b))
		benchtest.Check(b, err)
		body := benchtest.Body(benchtest.BodyBytes)
		benchtest.RunWriters(b, 64, func(int) error { return f.append(body) })
		benchtest.Check(b, f.file.Close())
	})
	b.Run("config=raft-wal/writers=1", func(b *testing.B) { benchmarkAppend(b, openRaftWAL, true) })
	b.Run("config=pebble/writers=1", func(b *testing.B) { benchmarkAppend(b, openPebble, true) })
}

func BenchmarkGet(b *testing.B) {
	b.Run("config=bare-file", func(b *testing.B) { benchmarkGet(b, openFile) })
	b.Run("config=raft-wal", func(b *testing.B) { benchmarkGet(b, openRaftWAL) })
	b.Run("config=pebble", func(b *testing.B) { benchmarkGet(b, openPebble) })
}

func BenchmarkLookup(b *testing.B) {
	b.Run("config=pebble", func(b *testing.B) {
		l := loaded(b, openPebble).(*pebbleLog)
		b.ReportAllocs()
		timer := benchtest.NewTimer(b)
		for b.Loop() {
			position := rand.N(benchtest.Messages())

			timer.Start()
			err := l.lookup(position)
			timer.Stop()
			benchtest.Check(b, err)
		}
		timer.Report()
	})
}

func benchmarkAppend(b *testing.B, open opener, sync bool) {
	dir, body := benchtest.Dir(b), benchtest.Body(benchtest.BodyBytes)
	l, err := open(dir, sync)
	benchtest.Check(b, err)

	b.SetBytes(benchtest.BodyBytes)
	b.ReportAllocs()
	timer := benchtest.NewTimer(b)
	for position := 0; b.Loop(); position++ {
		if position == benchtest.MaxMessages { // start again, to limit disk use
			b.StopTimer()
			benchtest.Check(b, l.Close())
			benchtest.Check(b, os.RemoveAll(dir))
			dir, position = benchtest.Dir(b), 0
			l, err = open(dir, sync)
			benchtest.Check(b, err)
			b.StartTimer()
		}
		timer.Start()
		err := l.append(position, body)
		timer.Stop()
		benchtest.Check(b, err)
	}
	timer.Report()
	benchtest.Check(b, l.Close())
}

func benchmarkGet(b *testing.B, open opener) {
	const batch, want = benchtest.BatchMessages, benchtest.BatchMessages * benchtest.BodyBytes
	l := loaded(b, open)
	b.SetBytes(want)
	b.ReportAllocs()
	timer := benchtest.NewTimer(b)
	for b.Loop() {
		position := rand.N(benchtest.Messages() - batch + 1)

		timer.Start()
		bytes, err := l.get(position, batch)
		timer.Stop()
		if err != nil || bytes != want {
			b.Fatalf("position %d: got %d bytes, want %d; error %v", position, bytes, want, err)
		}
	}
	timer.Report()
}

// loaded returns a log whose messages are all in its cache. It is closed when the benchmark ends.
func loaded(b *testing.B, open opener) log {
	l, err := open(benchtest.Dir(b), false)
	benchtest.Check(b, err)
	b.Cleanup(func() { benchtest.Check(b, l.Close()) })
	benchtest.Check(b, l.load(benchtest.Messages(), benchtest.Body(benchtest.BodyBytes)))
	for position := range benchtest.Messages() {
		_, err := l.get(position, 1)
		benchtest.Check(b, err)
	}
	return l
}
