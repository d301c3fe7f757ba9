package main

import (
	"cmp"

	"github.com/tidwall/wal"
)

// tidwallWAL adapts tidwall/wal, which serves reads from whole segments loaded onto the heap.
type tidwallWAL struct {
	*wal.Log
	batch wal.Batch // reused; WriteBatch clears it
}

func openTidwallWAL(s settings) (store, error) {
	o := *wal.DefaultOptions
	o.NoSync, o.NoCopy = !s.durable, true
	o.SegmentSize = cmp.Or(int(s.segmentBytes), o.SegmentSize)
	o.SegmentCacheSize += int(s.cacheBytes) / o.SegmentSize
	log, err := wal.Open(s.dir, &o)
	return &tidwallWAL{Log: log}, err
}

func (w *tidwallWAL) append(batch []record) error {
	for _, r := range batch {
		w.batch.Write(r.position, r.body)
	}
	return w.WriteBatch(&w.batch)
}

func (w *tidwallWAL) flush() error { return w.Sync() }

func (w *tidwallWAL) read(from, to uint64, visit visitor) error {
	last, err := w.LastIndex()
	for ; err == nil && from < min(to, last+1); from++ {
		var body []byte
		if body, err = w.Read(from); err == nil {
			err = visit(body)
		}
	}
	return err
}
