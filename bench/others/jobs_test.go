package others

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"commitlab/bench/benchtest"
)

// stores lists the columns of the jobs. Those that need Linux or Java are added at the start.
var stores = []benchtest.Store{
	benchtest.Tuned,
	{
		Name: "pebble",
		Open: func(dir string, load benchtest.Load) (benchtest.Log, error) {
			l, err := openPebbleFor(dir, false, load.LogBytes())
			return newSequence(l, load), err
		},
		// It has no queues, so a load with more of them would repeat another one.
		Supports: func(step benchtest.Step, load benchtest.Load) bool {
			return step != benchtest.Pipeline && load.Queues <= benchtest.UsualQueues
		},
	},
	{
		Name: "raft-wal",
		Open: func(dir string, load benchtest.Load) (benchtest.Log, error) {
			l, err := openRaftWAL(dir, true)
			return newSequence(l, load), err
		},
		// With a sync for each single message, one job would take many minutes.
		Supports: func(_ benchtest.Step, load benchtest.Load) bool { return load.Batch > 1 },
	},
}

// workLeftOut says how each column differs from the work of tuned. benchstat shows these lines
// above its tables.
const workLeftOut = `tuned: this store with its defaults; it keeps queues, a key index and the consumers' positions, and verifies every read
rocketmq: leaves out verifying and decoding what it reads, the consumers' positions, and the last sync of its queues
kafka: leaves out the key index, the consumers' positions and creating its files; has one checksum per batch; recovers with one thread
pebble: leaves out queues, waiting consumers and unfinished compactions; a message's number is its only key
raft-wal: leaves out queues, keys and waiting consumers; syncs every batch, so it runs only loads with batches
disk: leaves out everything except writing and syncing as many bytes as the log of tuned has
floor: reads the files of tuned and verifies the checksums, but leaves out decoding, positions, locks and asking what is cached
bare-file: leaves out queues and keys; buffers 64 KiB in the process, which a kill loses
`

func BenchmarkWrite(b *testing.B)    { benchtest.RunWrite(b, stores...) }
func BenchmarkReplay(b *testing.B)   { benchtest.RunReplay(b, stores...) }
func BenchmarkPipeline(b *testing.B) { benchtest.RunPipeline(b, stores...) }
func BenchmarkFind(b *testing.B)     { benchtest.RunFind(b, stores...) }
func BenchmarkRestart(b *testing.B)  { benchtest.RunRestart(b, stores...) }

// A sequence does the steps of the jobs on a log without queues. A message's number is its position.
type sequence struct {
	batchLog
	load benchtest.Load
	body []byte
}

// A batchLog is a log that can run the jobs.
type batchLog interface {
	log
	// appendBatch stores n copies of a body, starting at the next position.
	appendBatch(position, n int, body []byte) error
	// sync waits until all messages are on disk.
	sync() error
}

func newSequence(l log, load benchtest.Load) *sequence {
	return &sequence{l.(batchLog), load, benchtest.Body(load.BodyBytes)}
}

func (s *sequence) Do(step benchtest.Step) error {
	switch step {
	case benchtest.Write:
		return writeAll(s.batchLog, s.load.Messages, s.load.Batch, s.body)
	case benchtest.Rewind:
		if p, ok := s.batchLog.(*pebbleLog); ok { // or else compactions would run during the reads
			return p.compact(s.load.Messages)
		}
		return nil
	case benchtest.Replay:
		return s.read(0, s.load.Messages)
	case benchtest.Find:
		return s.find()
	case benchtest.Resume:
		return errors.Join(s.read(s.load.Messages-1, 1), s.appendBatch(s.load.Messages, s.load.Batch, s.body))
	}
	return fmt.Errorf("step %s: %w", step, errors.ErrUnsupported)
}

// writeAll stores n copies of a body in an empty log, and syncs it.
func writeAll(l batchLog, n, batch int, body []byte) error {
	for position := 0; position < n; position += batch {
		if err := l.appendBatch(position, min(batch, n-position), body); err != nil {
			return err
		}
	}
	return l.sync()
}

func (s *sequence) read(position, n int) error {
	bytes, err := s.get(position, n)
	if want := n * len(s.body); err == nil && bytes != want {
		return fmt.Errorf("read %d bytes from position %d, want %d", bytes, position, want)
	}
	return err
}

func (s *sequence) find() error {
	p := s.batchLog.(*pebbleLog) // the only one with keys
	for range benchtest.Finds {
		if err := p.lookup(rand.N(s.load.Messages)); err != nil {
			return err
		}
	}
	return nil
}
