package peer

import "strings"

// goLog returns the peer for one store in bench/peer/golang. more lists the scenarios that the
// store supports in addition to the common ones. fast and durable describe its durability with
// asynchronous and synchronous flush.
func goLog(name, doc, more, fast, durable string) program {
	return program{
		name:       name,
		command:    []string{"bench/peer/golang/run.sh", name},
		scenarios:  strings.Fields("append append_sync recover_killed " + more),
		durability: byFlush(fast, durable+": durable when put returns"),
		configs:    []Config{{Name: name, Doc: doc}},
	}
}

var (
	fileProgram = goLog("file", "a plain file with a 64 KiB write buffer and a CRC for each record", "",
		"fsync every 500 ms; a process crash loses the last 64 KiB", "fsync of each batch")
	raftWALProgram = goLog("raft-wal", "hashicorp/raft-wal, a log store for Raft", "get",
		"no asynchronous mode; fsync of each batch: durable when put returns", "fsync of each batch")
	etcdWALProgram = goLog("etcd-wal", "etcd's write-ahead log", "",
		"unsafe-no-fsync: never synced; etcd warns of data loss", "fdatasync of each batch")
	tidwallWALProgram = goLog("tidwall-wal", "tidwall/wal, a small write-ahead log", "get",
		"NoSync: a segment is synced when it is full; a crash of the server risks data loss", "fsync of each batch")
	natsProgram = goLog("nats", "the file store of NATS JetStream, without its server", "get lookup",
		"async persist mode: synced every 2 min; a hard kill loses writes that were not flushed", "SyncAlways, a sync of each message")
	pebbleProgram = goLog("pebble", "cockroachdb/pebble, an LSM tree", "get lookup",
		"NoSync: a crash of the process or the machine may lose recent writes", "Sync of each batch")
	badgerProgram = goLog("badger", "dgraph-io/badger, an LSM tree", "get lookup",
		"SyncWrites off: writes survive a crash of the process, but not a hard reboot", "SyncWrites, an msync of each batch")
	boltProgram = goLog("bbolt", "etcd-io/bbolt, a B+tree in a mapped file", "get lookup",
		"NoSync: never synced; a system failure may corrupt the whole database", "two syncs for each batch")
)
