package index

import (
	"bytes"
	"fmt"
	"slices"

	"commitlab/engine/message"
)

// A Record holds the fields of a commit log record that the index needs. The index does not retain
// the byte slices.
type Record struct {
	Topic     []byte
	UniqueKey []byte // may be empty
	Keys      []byte // separated by spaces; empty keys are ignored
	Tags      []byte // indexed as a single value, as in RocketMQ 5.4; may be empty
	SysFlag   int32
	Physical  int64 // offset of the record in the commit log
	StoreMs   int64 // store time in Unix milliseconds

	hashes []int32 // hashes of the unique key, keys and tags; set by HashKeys
	hashed bool
}

// HashKeys computes the hashes of a record's keys. Calling it is optional: any goroutine may do so
// to save Add that work. A rolled-back transactional record gets no hashes. Before reusing r for
// another log record, call HashKeys again or call ClearHashes.
func (s *Set) HashKeys(r *Record) {
	r.hashes = r.hashes[:0]
	r.hashed = true
	if message.TransactionOf(r.SysFlag).Indexed() {
		r.hashes = r.appendHashes(r.hashes)
	}
}

// HasHash reports whether the unique key, another key or the tags of rec have the given hash. If a
// candidate does not have the key that was searched for, this distinguishes a hash collision from
// corruption.
func HasHash(rec *message.Record, hash int32) bool {
	properties := rec.Properties.DispatchValues()
	keys := Record{Topic: rec.Topic, UniqueKey: properties.UniqueKey, Keys: properties.Keys, Tags: properties.Tags}
	var buf [8]int32 // avoids an allocation for the usual number of keys
	return slices.Contains(keys.appendHashes(buf[:0]), hash)
}

// appendHashes appends the hashes of the record's unique key, other keys and tags, in that order.
func (r *Record) appendHashes(hashes []int32) []int32 {
	if len(r.UniqueKey) > 0 {
		hashes = append(hashes, message.KeyHash(r.Topic, r.UniqueKey))
	}
	for rest := r.Keys; len(rest) > 0; {
		var key []byte
		key, rest, _ = bytes.Cut(rest, []byte{' '})
		if len(key) > 0 {
			hashes = append(hashes, message.KeyHash(r.Topic, key))
		}
	}
	if len(r.Tags) > 0 {
		hashes = append(hashes, message.TagsIndexHash(r.Topic, r.Tags))
	}
	return hashes
}

// ClearHashes discards the hashes, so that r can be reused for another log record.
func (r *Record) ClearHashes() {
	r.hashes = r.hashes[:0]
	r.hashed = false
}

// HasKeys reports whether the record has anything to index. Call HashKeys first.
func (r *Record) HasKeys() bool { return len(r.hashes) > 0 }

// BeginsWith reports whether the first key of a hashed record has the given hash. It also returns
// true if the record has no keys.
func (r *Record) BeginsWith(hash int32) bool { return len(r.hashes) == 0 || r.hashes[0] == hash }

// Prefetch loads the hash slots of a hashed record into the CPU cache. The slot table is too
// large to stay cached, so a writer should prefetch a whole batch of records before adding them,
// which overlaps the cache misses.
func (s *Set) Prefetch(r *Record) {
	if files := s.Files(); len(files) > 0 {
		for _, hash := range r.hashes {
			files[len(files)-1].prefetch(hash)
		}
	}
}

// Add indexes the unique key, the other keys and the tags of each record, in that order. Records must
// be added in log order. It returns the number of records that are completely indexed.
//
// Keys that are already indexed are skipped, so Add is safe to repeat after an error or a crash.
// After an error the caller must add the other records again, or some of their keys will not be found.
// Add fails with errUnavailable if the last file is full and a new one cannot be created. It also
// fails if the disk cannot allocate a page.
func (s *Set) Add(records ...*Record) (added int, err error) {
	items := s.newItems[:0]
	for i, r := range records {
		if r.Physical < s.lastIndexedOffset { // the record is completely indexed
			continue
		}
		if !r.hashed {
			s.HashKeys(r)
		}
		hashes := r.hashes
		if r.Physical == s.lastIndexedOffset {
			if hashes, err = s.missingHashes(r); err != nil {
				return i, err
			}
		}
		for _, hash := range hashes {
			items = append(items, newItem{hash, r.Physical, r.StoreMs})
		}
	}
	s.newItems = items
	for len(items) > 0 {
		n, err := s.put(items)
		if err != nil {
			return slices.IndexFunc(records, func(r *Record) bool { return r.Physical == items[0].physical }), err
		}
		items = items[n:]
	}
	return len(records), nil
}

// missingHashes returns the hashes that are missing for the most recently indexed record. A key that
// occurs twice in the record needs two items, so each existing item is matched only once.
func (s *Set) missingHashes(r *Record) (missing []int32, err error) {
	indexedHashes, err := s.hashesAt(r.Physical)
	if err != nil {
		return nil, err
	}
	for _, hash := range r.hashes {
		if i := slices.Index(indexedHashes, hash); i >= 0 {
			indexedHashes = slices.Delete(indexedHashes, i, i+1)
		} else {
			missing = append(missing, hash)
		}
	}
	return missing, nil
}

// hashesAt returns the key hashes that are already indexed for the record at the given log offset.
// The record must be the last one indexed.
func (s *Set) hashesAt(physical int64) (hashes []int32, err error) {
	for _, f := range slices.Backward(s.Files()) {
		hashesInFile, err := f.hashesAt(physical)
		if err != nil {
			return nil, err
		}
		hashes = append(hashes, hashesInFile...)
		if len(hashesInFile) < f.Len() { // the file also has an older record
			break
		}
	}
	return hashes, nil
}

// put adds at least the first of the items, and returns how many it has added.
func (s *Set) put(items []newItem) (added int, err error) {
	if first := items[0]; first.hash < 0 || first.physical < max(s.lastIndexedOffset, 0) {
		return 0, fmt.Errorf("index: cannot add key hash %d for the record at log offset %d: both must be non-negative, and the offset must not precede the last indexed offset, %d",
			first.hash, first.physical, s.lastIndexedOffset)
	}
	f, err := s.fileForAppend()
	if err != nil {
		return 0, err
	}
	var previousFileEndMs int64 // 0 if f is the only file
	if files := s.Files(); len(files) > 1 {
		previousFileEndMs = files[len(files)-2].endMs.Load()
	}
	if added, err = f.put(items, previousFileEndMs); err != nil {
		return 0, fmt.Errorf("index: add an item to %s: %w", f.Path(), err)
	}
	s.lastIndexedOffset = items[added-1].physical
	if f.full.Load() && s.opt.Wake != nil {
		s.opt.Wake() // the background service syncs the full file
	}
	return added, nil
}
