package main

import (
	"errors"
	"path/filepath"

	"go.etcd.io/bbolt"
)

// boltStore adapts bbolt, etcd's B+tree in a single memory-mapped file.
type boltStore struct{ *bbolt.DB }

var boltBucket = []byte("log")

// openBolt configures bbolt as etcd does. The free list is a hash map that is rebuilt at startup,
// and the initial mapping is so large that it never has to grow.
func openBolt(s settings) (store, error) {
	db, err := bbolt.Open(filepath.Join(s.dir, "db"), 0o666, &bbolt.Options{
		NoSync: !s.durable, NoGrowSync: !s.durable,
		NoFreelistSync: true, FreelistType: bbolt.FreelistMapType, InitialMmapSize: 10 << 30,
	})
	return boltStore{db}, err
}

func (b boltStore) append(batch []record) error {
	return b.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(boltBucket)
		if err == nil && batch[0].unique == nil {
			bucket.FillPercent = 1 // keys are inserted in ascending order
		}
		for i := 0; err == nil && i < len(batch); i++ {
			err = bucket.Put(batch[i].key(), batch[i].body)
		}
		return err
	})
}

func (b boltStore) flush() error { return nil } // each commit writes its pages

func (b boltStore) read(from, to uint64, visit visitor) error {
	return b.View(func(tx *bbolt.Tx) (err error) {
		c := tx.Bucket(boltBucket).Cursor()
		for key, body := c.Seek(positionKey(from)); key != nil && err == nil && from < to; key, body = c.Next() {
			err = visit(body)
			from++
		}
		return err
	})
}

func (b boltStore) find(key []byte, visit visitor) error {
	return b.View(func(tx *bbolt.Tx) error {
		if body := tx.Bucket(boltBucket).Get(key); body != nil {
			return visit(body)
		}
		return errors.New("not found")
	})
}
