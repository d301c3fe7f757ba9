package main

import (
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// raftWAL adapts HashiCorp's log store for Raft, which always syncs every batch.
type raftWAL struct{ *wal.WAL }

func openRaftWAL(s settings) (store, error) {
	w, err := wal.Open(s.dir, wal.WithSegmentSize(int(s.segmentBytes)))
	return raftWAL{w}, err
}

func (w raftWAL) append(batch []record) error {
	logs := make([]*raft.Log, len(batch))
	for i, r := range batch {
		logs[i] = &raft.Log{Index: r.position, Data: r.body}
	}
	return w.StoreLogs(logs)
}

func (w raftWAL) flush() error { return nil } // append has already synced

func (w raftWAL) read(from, to uint64, visit visitor) error {
	var log raft.Log
	last, err := w.LastIndex()
	for ; err == nil && from < min(to, last+1); from++ {
		if err = w.GetLog(from, &log); err == nil {
			err = visit(log.Data)
		}
	}
	return err
}
