package bench

import (
	"errors"
	"flag"
	"path/filepath"
	"testing"
	"time"

	"commitlab/bench/benchtest"
	"commitlab/bench/workload"
	"commitlab/engine"
)

const defaultDestroyFileBytes = 8 << 20 // small, because every operation must first fill a file

var destroyFileBytes int64 = defaultDestroyFileBytes

func init() {
	const usage = "`size` of the files that BenchmarkDestroy deletes, such as 1GiB (default 8MiB)"
	flag.Func("destroy-file", usage, func(text string) (err error) {
		destroyFileBytes, err = workload.ParseBytes(text)
		if err == nil && destroyFileBytes == 0 {
			err = errors.New("must be positive")
		}
		return err
	})
}

// BenchmarkDestroy measures the deletion of a commit log file, from the first attempt until it is
// unlinked, unmapped and closed. The store is idle meanwhile; loadgen measures how a deletion delays puts.
func BenchmarkDestroy(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		if destroyFileBytes == defaultDestroyFileBytes {
			benchmarkDestroy(b, options)
			return
		}
		name := "file=" + workload.Bytes(destroyFileBytes).String() // so that benchstat does not mix sizes
		b.Run(name, func(b *testing.B) { benchmarkDestroy(b, options) })
	})
}

func benchmarkDestroy(b *testing.B, options engine.Options) {
	options.CommitLogFileBytes = destroyFileBytes
	destroyed := make(chan time.Duration, 16)
	options.OnDestroy = func(step engine.DestroyPhase) {
		if step.Name == engine.PhaseTotal && filepath.Base(filepath.Dir(step.Path)) == "commitlog" {
			destroyed <- step.Duration
		}
	}
	store := newStore(b, options)

	timer := benchtest.NewTimer(b)
	for fileStart := int64(0); b.Loop(); fileStart += destroyFileBytes {
		store.fillPast(fileStart + destroyFileBytes)
		for store.Dispatched() < fileStart+destroyFileBytes {
			time.Sleep(time.Millisecond)
		}
		_, err := store.DeleteOldest(fileStart + destroyFileBytes)
		benchtest.Check(b, err)
		select {
		case took := <-destroyed:
			timer.Record(took)
		case <-time.After(time.Minute):
			b.Fatal("the file was not deleted within a minute")
		}
	}
	timer.Report()
}
