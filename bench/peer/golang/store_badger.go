package main

import (
	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
)

// badgerStore adapts Badger, Dgraph's LSM tree.
type badgerStore struct{ *badger.DB }

// openBadger disables the block cache, as Badger's documentation recommends when compression is
// off.
func openBadger(s settings) (store, error) {
	db, err := badger.Open(badger.DefaultOptions(s.dir).WithSyncWrites(s.durable).WithLoggingLevel(badger.ERROR).
		WithCompression(options.None).WithBlockCacheSize(0).WithDetectConflicts(false).WithMetricsEnabled(false))
	return &badgerStore{db}, err
}

func (b *badgerStore) append(batch []record) error {
	return b.Update(func(tx *badger.Txn) error {
		for _, r := range batch {
			if err := tx.Set(r.key(), r.body); err != nil {
				return err
			}
		}
		return nil
	})
}

func (b *badgerStore) flush() error { return nil } // append writes to shared mappings

// compact flattens the LSM tree. It first reopens the store, which is the only way to wait until
// the memtables are written.
func (b *badgerStore) compact() error {
	if err := b.Close(); err != nil {
		return err
	}
	db, err := badger.Open(b.Opts())
	if err != nil {
		return err
	}
	b.DB = db
	return b.Flatten(1)
}

func (b *badgerStore) read(from, to uint64, visit visitor) error {
	return b.View(func(tx *badger.Txn) (err error) {
		it := tx.NewIterator(badger.IteratorOptions{}) // prefetching costs a goroutine per value
		defer it.Close()
		for it.Seek(positionKey(from)); it.Valid() && err == nil && from < to; it.Next() {
			err = it.Item().Value(visit)
			from++
		}
		return err
	})
}

func (b *badgerStore) find(key []byte, visit visitor) error {
	return b.View(func(tx *badger.Txn) error {
		item, err := tx.Get(key)
		if err != nil {
			return err
		}
		return item.Value(visit)
	})
}
