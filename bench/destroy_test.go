package bench

import (
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"

	"commitlab/bench/benchtest"
	"commitlab/bench/load/workload"
	"commitlab/engine"
)

const (
	defaultDestroyFileBytes = 8 << 20               // small, because every operation must first fill a file
	holdTime                = 10 * time.Millisecond // how long readers hold a file after its deletion is due
)

var destroyFileBytes int64 = defaultDestroyFileBytes

func init() {
	flag.Func("destroy-file", "`size` of the files that BenchmarkDestroy deletes, such as 1GiB (default 8MiB)", func(text string) (err error) {
		destroyFileBytes, err = workload.ParseBytes(text)
		if err == nil && destroyFileBytes == 0 {
			err = errors.New("must be positive")
		}
		return err
	})
}

// BenchmarkDestroy measures the deletion of a commit log file, from the first attempt until it is
// unlinked, unmapped and closed. With readers, that includes waiting for them. The store is idle
// meanwhile; loadgen measures how a deletion delays puts.
func BenchmarkDestroy(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		for _, readers := range []int{0, 4} {
			name := fmt.Sprintf("readers=%d", readers)
			if destroyFileBytes != defaultDestroyFileBytes { // so that benchstat does not mix sizes
				name += "/file=" + workload.Bytes(destroyFileBytes).String()
			}
			b.Run(name, func(b *testing.B) { benchmarkDestroy(b, options, readers) })
		}
	})
}

func benchmarkDestroy(b *testing.B, options engine.Options, readers int) {
	options.CommitLogFileBytes = destroyFileBytes
	options.DisableDispatch = true          // there are no other files to delete
	options.FileReserved = time.Millisecond // every full file expires at once,
	options.CleanInterval = time.Hour       // but stays until DeleteExpired is called
	options.DeleteFileInterval = time.Millisecond
	destroyed := make(chan time.Duration, 16)
	options.OnDestroy = func(step engine.DestroyPhase) {
		if step.Name == engine.PhaseTotal {
			destroyed <- step.Duration
		}
	}
	store := newStore(b, options)

	timer := benchtest.NewTimer(b)
	for fileStart := int64(0); b.Loop(); fileStart += destroyFileBytes {
		store.fillPast(fileStart + destroyFileBytes)
		time.Sleep(2 * options.FileReserved)
		for range readers {
			view, err := store.At(fileStart)
			benchtest.Check(b, err)
			time.AfterFunc(holdTime, view.Release)
		}
		timer.Record(deleteOneFile(b, store, destroyed))
	}
	timer.Report()
}

// deleteOneFile returns the time that the store reports for deleting the expired file. It repeats
// the request, because DestroyBlocking gives up on a file that readers hold.
func deleteOneFile(b *testing.B, store *store, destroyed <-chan time.Duration) time.Duration {
	timeout := time.After(time.Minute)
	for {
		_, err := store.DeleteExpired()
		benchtest.Check(b, err)
		select {
		case took := <-destroyed:
			return took
		case <-timeout:
			b.Fatal("the expired file was not deleted within a minute")
		case <-time.After(time.Millisecond):
		}
	}
}
