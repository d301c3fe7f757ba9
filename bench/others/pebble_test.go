package others

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"commitlab/bench/benchtest"
)

// A pebbleLog adapts Pebble, CockroachDB's LSM tree. The key of a message is its position.
type pebbleLog struct {
	*pebble.DB
	write *pebble.WriteOptions
}

// quietLogger suppresses Pebble's informational log messages.
type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}

func openPebble(dir string, sync bool) (log, error) {
	return openPebbleFor(dir, sync, benchtest.Messages()*benchtest.BodyBytes)
}

// openPebbleFor starts from the settings of Pebble's own benchmarks (cmd/pebble/db.go), and changes
// those that are slower for a log:
//
//   - Keys only ascend, so tables need no early compaction, and separate values only slow the reads.
//   - Every lookup finds its key, so there are no Bloom filters.
//   - With memtables of 64 MiB, a restart takes four times as long, and writes gain at most 10 %.
//
// Compression is off, because all bodies are equal. Memtables are charged to the cache, so its size
// includes them as well as all messages that are read.
func openPebbleFor(dir string, sync bool, messageBytes int) (*pebbleLog, error) {
	const memTableBytes, memTables = 16 << 20, 4
	o := &pebble.Options{
		FormatMajorVersion:          pebble.FormatNewest,
		Logger:                      quietLogger{pebble.DefaultLogger},
		MemTableSize:                memTableBytes,
		MemTableStopWritesThreshold: memTables,
		CacheSize:                   memTables*memTableBytes + 2*int64(messageBytes),
		L0StopWritesThreshold:       1000,
		MaxOpenFiles:                16384,
		CompactionConcurrencyRange:  func() (int, int) { return 1, 3 },
	}
	o.Experimental.EnableColumnarBlocks = func() bool { return true }
	// The other levels derive their sizes from the first.
	o.Levels[0].BlockSize, o.Levels[0].IndexBlockSize, o.TargetFileSizes[0] = 32<<10, 256<<10, 64<<20
	o.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	db, err := pebble.Open(dir, o)
	return &pebbleLog{db, &pebble.WriteOptions{Sync: sync}}, err
}

func key(position int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(position)) }

func (l *pebbleLog) append(position int, body []byte) error {
	return l.Set(key(position), body, l.write)
}

func (l *pebbleLog) appendBatch(position, n int, body []byte) error {
	batch := l.NewBatch()
	var buffer [8]byte
	for i := range n {
		if err := batch.Set(binary.BigEndian.AppendUint64(buffer[:0], uint64(position+i)), body, nil); err != nil {
			return err
		}
	}
	return errors.Join(batch.Commit(l.write), batch.Close())
}

func (l *pebbleLog) sync() error { return l.LogData(nil, pebble.Sync) }

// compact compacts the first n messages.
func (l *pebbleLog) compact(n int) error {
	return l.Compact(context.Background(), key(0), key(n), true)
}

func (l *pebbleLog) load(n int, body []byte) error {
	return errors.Join(writeAll(l, n, loadBatch, body), l.compact(n))
}

func (l *pebbleLog) get(position, n int) (bytes int, err error) {
	err = l.scan(position, n, func(body []byte) { bytes += len(body) })
	return bytes, err
}

// scan passes the bodies of n messages from a position to a handler.
func (l *pebbleLog) scan(position, n int, handler func(body []byte)) error {
	it, err := l.NewIter(&pebble.IterOptions{UpperBound: key(position + n)})
	if err != nil {
		return err
	}
	for ok := it.SeekGE(key(position)); ok; ok = it.Next() {
		handler(it.Value())
	}
	return errors.Join(it.Error(), it.Close())
}

// lookup finds a message by its key. It fails if there is none.
func (l *pebbleLog) lookup(position int) error {
	_, held, err := l.Get(key(position))
	if err != nil {
		return err
	}
	return held.Close()
}
