package main

import (
	"encoding/binary"
	"runtime"
	"runtime/debug"
)

// store adapts a library for use as a log. A position is the number of a record, starting at 1.
type store interface {
	// append adds records at the next positions and does not retain their bytes. In durable mode
	// the records are on disk when it returns. It is never called concurrently.
	append(batch []record) error
	// flush ensures that all records survive a crash of the process.
	flush() error
	// read calls visit for each body at the positions [from, to), stopping early at the end of the
	// log. A body is valid only during the call. Reads may run concurrently with each other, but
	// not with append.
	read(from, to uint64, visit visitor) error
	Close() error
}

type visitor = func(body []byte) error

// endOfLog is a position greater than that of any record.
const endOfLog = 1 << 63

// finder is implemented by stores that can look up a record by key. A missing key is an error.
type finder interface {
	find(key []byte, visit visitor) error
}

// compacter is implemented by stores whose reads are faster after they have merged their files.
type compacter interface {
	compact() error
}

// record is a message in a store.
type record struct {
	position uint64
	unique   []byte // the lookup key; nil if the record is read by position
	body     []byte
}

// key returns the key under which a key-value store keeps the record.
func (r record) key() []byte {
	if r.unique != nil {
		return r.unique
	}
	return positionKey(r.position)
}

// positionKey encodes a position as a key that sorts in numeric order.
func positionKey(position uint64) []byte { return binary.BigEndian.AppendUint64(nil, position) }

// settings holds the parameters for opening a store. A size of 0 selects the library's default.
type settings struct {
	dir          string // an existing directory
	durable      bool
	segmentBytes int64
	cacheBytes   int64
}

// library describes one of the benchmarked libraries.
type library struct {
	module   string
	open     func(settings) (store, error)
	segments bool // whether it supports settings.segmentBytes
}

// libraries maps the peer names registered in package peer to their libraries.
var libraries = map[string]library{
	"file":        {"os.File and bufio.Writer", openFile, false},
	"raft-wal":    {"github.com/hashicorp/raft-wal", openRaftWAL, true},
	"etcd-wal":    {"go.etcd.io/etcd/server/v3", openEtcdWAL, true},
	"tidwall-wal": {"github.com/tidwall/wal", openTidwallWAL, true},
	"nats":        {"github.com/nats-io/nats-server/v2", openNATS, false},
	"pebble":      {"github.com/cockroachdb/pebble/v2", openPebble, false},
	"badger":      {"github.com/dgraph-io/badger/v4", openBadger, false},
	"bbolt":       {"go.etcd.io/bbolt", openBolt, false},
}

// facts returns the library's name and linked version, and the Go version.
func (l library) facts() map[string]string {
	name := l.module
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, m := range build.Deps {
			if m.Path == l.module {
				name += " " + m.Version
			}
		}
	}
	return map[string]string{"store": name, "runtime": runtime.Version()}
}
