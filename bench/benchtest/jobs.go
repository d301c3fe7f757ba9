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
	for _, load := range append(commonLoads(), newLoad(64<<10, 1, UsualQueues), newLoad(100, 1, 2048)) {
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
	load := newLoad(100, 1, UsualQueues)
	eachStore(b, stores, Find, load, "", func(j *job) { j.measureOnFullLog(Find, Finds) })
}

// RunRestart kills a process that has just written all messages, and measures the time until the
// store has opened, has returned an old message and has accepted a new one.
func RunRestart(b *testing.B, stores ...Store) {
	for _, load := range singleLoads() {
		eachStore(b, stores, Resume, load, "/files=cached", func(j *job) { j.measureRestarts(false) })
	}
	eachStore(b, stores, Resume, newLoad(1024, 1, UsualQueues), "/files=evicted", func(j *job) { j.measureRestarts(true) })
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
	b         *testing.B
	store     Store
	load      Load
	wall, cpu time.Duration // the sums of the measured parts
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

func (j *job) measureRestarts(evict bool) {
	for j.b.Loop() {
		dir := Dir(j.b)
		Check(j.b, j.store.writeAndKill(dir, j.load))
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

// measure adds the time that work takes, and the CPU time that the store's process uses meanwhile.
func (j *job) measure(work func()) {
	runtime.GC() // of the garbage from the preparation
	before, err := j.store.cpu()
	Check(j.b, err)
	start := time.Now()
	work()
	j.wall += time.Since(start)
	after, err := j.store.cpu()
	Check(j.b, err)
	j.cpu += after - before
}

func (j *job) reportPerMessage(perOperation int) { j.report("message", j.b.N*perOperation) }

func (j *job) report(unit string, count int) {
	j.b.ReportMetric(float64(j.wall)/float64(count), "ns/"+unit)
	j.b.ReportMetric(float64(j.cpu)/float64(count), "cpu-ns/"+unit)
	j.b.ReportMetric(0, "ns/op") // omits it
}
