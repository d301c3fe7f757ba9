package main

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

// pebbleStore adapts Pebble, CockroachDB's LSM tree.
type pebbleStore struct {
	*pebble.DB
	write *pebble.WriteOptions
}

// pebbleLogger suppresses Pebble's informational log messages.
type pebbleLogger struct{ pebble.Logger }

func (pebbleLogger) Infof(string, ...any) {}

// openPebble configures memtables and Bloom filters as Pebble's own benchmarks do
// (cmd/pebble/db.go), because writes stall with the default 4 MiB memtables. Memtables are charged
// to the cache, so its size includes them.
func openPebble(s settings) (store, error) {
	const memTableBytes, memTables = 64 << 20, 4
	o := &pebble.Options{
		FormatMajorVersion: pebble.FormatNewest, Logger: pebbleLogger{pebble.DefaultLogger},
		MemTableSize: memTableBytes, MemTableStopWritesThreshold: memTables,
		CacheSize: memTables*memTableBytes + s.cacheBytes,
	}
	o.Levels[0].FilterPolicy = bloom.FilterPolicy(10) // the other levels inherit it
	o.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	db, err := pebble.Open(s.dir, o)
	return pebbleStore{db, &pebble.WriteOptions{Sync: s.durable}}, err
}

func (p pebbleStore) append(batch []record) error {
	b := p.NewBatch()
	defer b.Close()
	for _, r := range batch {
		if err := b.Set(r.key(), r.body, nil); err != nil {
			return err
		}
	}
	return b.Commit(p.write)
}

func (p pebbleStore) flush() error { return p.LogData(nil, pebble.Sync) }

func (p pebbleStore) compact() error {
	return p.Compact(context.Background(), positionKey(0), positionKey(endOfLog), true)
}

func (p pebbleStore) read(from, to uint64, visit visitor) error {
	it, err := p.NewIter(&pebble.IterOptions{UpperBound: positionKey(to)})
	if err != nil {
		return err
	}
	for ok := it.SeekGE(positionKey(from)); ok && err == nil; ok = it.Next() {
		err = visit(it.Value())
	}
	return errors.Join(err, it.Close())
}

func (p pebbleStore) find(key []byte, visit visitor) error {
	body, held, err := p.Get(key)
	if err != nil {
		return err
	}
	return errors.Join(visit(body), held.Close())
}
