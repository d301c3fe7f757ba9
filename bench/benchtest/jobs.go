package benchtest

import (
	"os"
	"runtime"
	"testing"
	"time"
)

// A job runs a store at full speed on a fixed number of messages, so all stores do the same amount of
// work. The functions in this file run one job each, with several loads.

// RunWrite measures sustained writes, until all messages are readable and on disk.
func RunWrite(b *testing.B, stores ...Store) {
	withoutKeys := newLoad(100, 100, UsualQueues)
	withoutKeys.NoKeys = true
	for _, load := range append(commonLoads(), withoutKeys, newLoad(64<<10, 1, UsualQueues), newLoad(100, 1, 2048)) {
		eachStore(b, stores, Write, load, "", func(j *job) { j.measureOnEmptyLogs(Write) })
	}
}

// RunPipeline measures one producer and a waiting consumer for each queue, until all messages are
// consumed and on disk.
func RunPipeline(b *testing.B, stores ...Store) {
	for _, load := range singleLoads() {
		eachStore(b, stores, Pipeline, load, "", func(j *job) { j.measureOnEmptyLogs(Pipeline) })
	}
}

// RunReplay measures reading all queues from the page cache.
func RunReplay(b *testing.B, stores ...Store) {
	for _, load := range commonLoads() {
		eachStore(b, stores, Replay, load, "", func(j *job) { j.measureOnFullLog(Replay, load.Messages) })
	}
}

// RunFind measures lookups by key in the page cache.
func RunFind(b *testing.B, stores ...Store) {
	for _, load := range singleLoads() {
		eachStore(b, stores, Find, load, "", func(j *job) { j.measureOnFullLog(Find, Finds) })
	}
}

// RunRestart kills a process that has just written all messages, and measures the time until the
// store has opened, has returned an old message and has accepted a new one.
func RunRestart(b *testing.B, stores ...Store) {
	for _, load := range singleLoads() {
		eachStore(b, stores, Resume, load, "/files=cached", func(j *job) { j.measureRestarts(Write, false) })
	}
	eachStore(b, stores, Resume, newLoad(1024, 1, UsualQueues), "/files=evicted", func(j *job) { j.measureRestarts(Write, true) })
}

// RunQuietRestart is RunRestart for a store whose messages were written long before the kill. Its time
// should not grow with the log.
func RunQuietRestart(b *testing.B, stores ...Store) {
	load := newLoad(1024, 1, UsualQueues)
	eachStore(b, stores, WriteLongAgo, load, "/files=old", func(j *job) { j.measureRestarts(WriteLongAgo, false) })
}

func singleLoads() []Load { return []Load{newLoad(100, 1, UsualQueues), newLoad(1024, 1, UsualQueues)} }

func commonLoads() []Load {
	return append(singleLoads(), newLoad(100, 100, UsualQueues), newLoad(1024, 100, UsualQueues))
}

// eachStore runs a benchmark for each store that supports the step. The stores take turns within a
// load, so that they meet the machine in the same state.
func eachStore(b *testing.B, stores []Store, step Step, load Load, suffix string, run func(*job)) {
	for _, store := range stores {
		if store.Supports != nil && !store.Supports(step, load) {
			continue
		}
		b.Run("config="+store.Name+"/"+load.String()+suffix, func(b *testing.B) {
			if store.Process != nil {
				store.Process.Start(b)
			}
			run(&job{b: b, store: store, load: load})
		})
	}
}

// A job is one benchmark of one store. Its loops leave the benchmark's timer running while they
// prepare an operation, so -benchtime limits the total time. Only the measured parts are reported.
type job struct {
	b     *testing.B
	store Store
	load  Load
	wall  time.Duration // the sum of the measured parts
	used  usage         // their sums, and the most memory after any of them
}

func (j *job) measureOnEmptyLogs(step Step) {
	for j.b.Loop() {
		dir := Dir(j.b)
		log := j.open(dir)
		if step == Pipeline {
			Check(j.b, log.Do(Rewind))
		}
		j.measure(func() { Check(j.b, log.Do(step)) })
		Check(j.b, log.Close())
		Check(j.b, os.RemoveAll(dir))
	}
	j.reportPerMessage(j.load.Messages)
	if j.used.writtenBytes > 0 {
		j.b.ReportMetric(float64(j.used.writtenBytes)/float64(j.b.N*j.load.Messages), "written-B/message")
	}
}

func (j *job) measureOnFullLog(step Step, messages int) {
	log := j.open(Dir(j.b))
	defer func() { Check(j.b, log.Close()) }()
	Check(j.b, log.Do(Write))
	Check(j.b, log.Do(Rewind))
	Check(j.b, log.Do(step)) // fills the caches and the page tables
	for j.b.Loop() {
		Check(j.b, log.Do(Rewind))
		j.measure(func() { Check(j.b, log.Do(step)) })
	}
	j.reportPerMessage(messages)
}

func (j *job) measureRestarts(beforeKill Step, evict bool) {
	for j.b.Loop() {
		dir := Dir(j.b)
		Check(j.b, j.store.writeAndKill(dir, j.load, beforeKill))
		if evict {
			Check(j.b, EvictFiles(dir))
		}
		var log Log
		j.measure(func() {
			log = j.open(dir)
			Check(j.b, log.Do(Resume))
		})
		Check(j.b, log.Close())
		Check(j.b, os.RemoveAll(dir))
	}
	j.report("restart", j.b.N)
}

func (j *job) open(dir string) Log {
	log, err := j.store.Open(dir, j.load)
	Check(j.b, err)
	return log
}

// measure adds the time that work takes, and what the store's process uses meanwhile.
func (j *job) measure(work func()) {
	runtime.GC() // of the garbage from the preparation
	before, err := j.store.usage()
	Check(j.b, err)
	start := time.Now()
	work()
	j.wall += time.Since(start)
	after, err := j.store.usage()
	Check(j.b, err)
	j.used.cpu += after.cpu - before.cpu
	j.used.writtenBytes += after.writtenBytes - before.writtenBytes
	j.used.memoryBytes = max(j.used.memoryBytes, after.memoryBytes)
}

func (j *job) reportPerMessage(perOperation int) { j.report("message", j.b.N*perOperation) }

func (j *job) report(unit string, count int) {
	j.b.ReportMetric(float64(j.wall)/float64(count), "ns/"+unit)
	j.b.ReportMetric(float64(j.used.cpu)/float64(count), "cpu-ns/"+unit)
	if j.used.memoryBytes > 0 {
		j.b.ReportMetric(float64(j.used.memoryBytes), "memory-B")
	}
	j.b.ReportMetric(0, "ns/op") // omits it
}
