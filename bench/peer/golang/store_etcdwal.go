package main

import (
	"cmp"
	"errors"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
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

	// The following fields are used by trim.
	snapshot *walpb.Snapshot
	stop     chan struct{}   // closed to stop the purge goroutine
	purged   <-chan struct{} // closed when purging has stopped; nil if it never started
	failed   <-chan error
}

func openEtcdWAL(s settings) (_ store, err error) {
	wal.SegmentSizeBytes = cmp.Or(s.segmentBytes, wal.SegmentSizeBytes)
	w := &etcdWAL{dir: s.dir, snapshot: &walpb.Snapshot{}, stop: make(chan struct{})}
	if !wal.Exist(s.dir) {
		w.WAL, err = wal.Create(zap.NewNop(), s.dir, nil)
	} else if w.WAL, err = wal.Open(zap.NewNop(), s.dir, w.snapshot); err == nil {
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
	reader, err := wal.OpenForRead(zap.NewNop(), w.dir, w.snapshot)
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

// trim deletes records as etcd's server does. It saves a snapshot and unlocks the older files,
// which a background goroutine then purges.
func (w *etcdWAL) trim(_, to uint64) error {
	if w.purged == nil {
		w.purged, w.failed = fileutil.PurgeFileWithDoneNotify(zap.NewNop(), w.dir, "wal", 1, 10*trimEvery, w.stop)
	}
	w.snapshot = &walpb.Snapshot{Index: new(to - 1), Term: new(uint64(1)), ConfState: &raftpb.ConfState{}}
	if err := w.SaveSnapshot(w.snapshot); err != nil {
		return err
	}
	return w.ReleaseLockTo(to - 1)
}

func (w *etcdWAL) Close() (err error) {
	if close(w.stop); w.purged != nil {
		<-w.purged
	}
	select {
	case err = <-w.failed:
	default:
	}
	return errors.Join(err, w.WAL.Close())
}
