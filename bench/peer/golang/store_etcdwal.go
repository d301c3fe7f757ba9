package main

import (
	"cmp"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// etcdWAL adapts etcd's write-ahead log, which can only be read in full, starting at a snapshot.
type etcdWAL struct {
	*wal.WAL
	dir   string
	state raftpb.HardState // always empty
}

func openEtcdWAL(s settings) (_ store, err error) {
	wal.SegmentSizeBytes = cmp.Or(s.segmentBytes, wal.SegmentSizeBytes)
	w := &etcdWAL{dir: s.dir}
	if !wal.Exist(s.dir) {
		w.WAL, err = wal.Create(zap.NewNop(), s.dir, nil)
	} else if w.WAL, err = wal.Open(zap.NewNop(), s.dir, &walpb.Snapshot{}); err == nil {
		_, _, _, err = w.ReadAll() // required before the first append
	}
	if err == nil && !s.durable {
		w.SetUnsafeNoFsync()
	}
	return w, err
}

func (w *etcdWAL) append(batch []record) error {
	entries := make([]*raftpb.Entry, len(batch))
	for i := range batch {
		entries[i] = &raftpb.Entry{Index: &batch[i].position, Data: batch[i].body}
	}
	return w.Save(&w.state, entries)
}

func (w *etcdWAL) flush() error { return w.Sync() }

func (w *etcdWAL) read(from, to uint64, visit visitor) error {
	reader, err := wal.OpenForRead(zap.NewNop(), w.dir, &walpb.Snapshot{})
	if err != nil {
		return err
	}
	defer reader.Close()
	_, _, entries, err := reader.ReadAll()
	for _, e := range entries {
		if err == nil && e.GetIndex() >= from && e.GetIndex() < to {
			err = visit(e.Data)
		}
	}
	return err
}
