package others

import (
	"testing"

	"commitlab/bench/benchtest"
)

// stores lists the columns of the jobs. Those that need Linux or Java are added at the start.
var stores = []benchtest.Store{benchtest.Tuned, pebbleStore}

// workLeftOut says how each column differs from the work of tuned. benchstat shows these lines
// above its tables.
const workLeftOut = `tuned: this store with its defaults; it keeps queues, a key index and the consumers' positions, and verifies every read
rocketmq: leaves out verifying what it reads, as its clients do, and the consumers' positions
kafka: leaves out the key index, the consumers' positions and creating its files; collects messages into batches of up to 100 kB, which a kill loses
pebble: leaves out queues and unfinished compactions; a message's number is its only key; reads from its own cache, and verifies nothing there
disk: leaves out everything except writing and syncing as many bytes as the log of tuned has
floor: reads the files of tuned and verifies the checksums, but leaves out decoding, copying, positions, locks and asking what is cached
raft-wal: leaves out queues and keys; syncs every write
bare-file: leaves out queues and keys; buffers 64 KiB in the process, which a kill loses
`

func BenchmarkWrite(b *testing.B)   { benchtest.RunWrite(b, stores...) }
func BenchmarkReplay(b *testing.B)  { benchtest.RunReplay(b, stores...) }
func BenchmarkFind(b *testing.B)    { benchtest.RunFind(b, stores...) }
func BenchmarkRestart(b *testing.B) { benchtest.RunRestart(b, stores...) }
