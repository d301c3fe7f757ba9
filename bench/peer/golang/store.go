package main

import (
	"encoding/binary"
	"runtime"
	"runtime/debug"
)

// store is a library used as a log. Positions count records, from 1.
type store interface {
	// append adds records with the next positions, and keeps none of their bytes. In the durable
	// setting they are on the disk when it returns. Calls do not overlap.
	append(batch []record) error
	// flush makes all records survive the death of the process.
	flush() error
	// read visits the bodies at the positions [from, to), or up to the end of the log. A body is
	// valid during its visit. Calls may overlap each other, but no append.
	read(from, to uint64, visit visitor) error
	Close() error
}

type visitor = func(body []byte) error

// endOfLog is a position behind all records.
const endOfLog = 1 << 63

// finder is a store that finds a record by its key. A missing key is an error.
type finder interface {
	find(key []byte, visit visitor) error
}

// trimmer is a store that deletes its oldest records, [from, to), beside appends.
type trimmer interface {
	trim(from, to uint64) error
}

// compacter is a store that reads faster when it has merged its files.
type compacter interface {
	compact() error
}

// record is a message in a store.
type record struct {
	position uint64
	unique   []byte // its key; nil if it is read by position
	body     []byte
}

// key is what a key-value store keeps the body under.
func (r record) key() []byte {
	if r.unique != nil {
		return r.unique
	}
	return positionKey(r.position)
}

// positionKey sorts as the position does.
func positionKey(position uint64) []byte { return binary.BigEndian.AppendUint64(nil, position) }

// settings is how a store is opened. A size of 0 is the library's default.
type settings struct {
	dir          string // exists
	durable      bool
	segmentBytes int64
	cacheBytes   int64
}

// library is a kind of store.
type library struct {
	module   string
	open     func(settings) (store, error)
	segments bool // it takes settings.segmentBytes
}

// libraries has the names of the registry in bench/peer.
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

// facts names the version that is linked in.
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
