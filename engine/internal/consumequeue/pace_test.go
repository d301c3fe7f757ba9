package consumequeue

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/mmap/mmaptest"
)

// With small log files, a sync of all queues for each new file delayed dispatch every second.
func TestFlusher_SyncsOnlyFewQueuesForEachLogFile(t *testing.T) {
	for queues, want := range map[int]bool{minWorkers: true, minWorkers + 1: false} {
		c := newCrowd(t, queues, 100, 10)
		for _, offset := range []int64{c.flusher.opt.LogFileBytes - 1, c.flusher.opt.LogFileBytes} {
			c.flusher.opt.Dispatched = func() Dispatched { return Dispatched{Offset: offset} }
			c.step(0)
			if synced := c.flusher.Durable() != nil; synced != (want && offset == c.flusher.opt.LogFileBytes) {
				t.Errorf("%d queues: synced is %v at log offset %d", queues, synced, offset)
			}
		}
	}
}

// The end of the log is read between two batches, so the syncs between two such reads are one batch.
func TestFlusher_SyncsInSmallBatchesHoweverFastTheLogGrows(t *testing.T) {
	const queues = 6 * batchQueues
	c := newCrowd(t, queues, 2, 100)
	c.put(queues)
	c.step(1) // creates the files, and syncs them with their file system
	c.put(queues)
	syncs := func() int { return c.calls(mmaptest.OpSync) }
	first := syncs()
	seen, largest, end := first, 0, int64(0)
	c.logEnd = func() int64 {
		if n := syncs() - seen; n > 0 {
			seen, largest = seen+n, max(largest, n)
			end += c.LogBytesPerSync()
		}
		return end
	}
	c.step(2)
	c.logEnd()
	if seen-first != queues || c.calls(mmaptest.OpSyncFS) != 1 || largest != batchQueues {
		t.Errorf("%d syncs, at most %d at once, and %d of the file system", seen-first, largest, c.calls(mmaptest.OpSyncFS))
	}
}

func TestSyncPaced_LeavesHalfOfTheTimeToAGrowingLog(t *testing.T) {
	const batches, syncTime = 10, 8 * time.Millisecond
	for growth, pauses := range map[int64]time.Duration{0: 0, 1: batches - 1} {
		synctest.Test(t, func(t *testing.T) {
			var end int64
			table := &Table{logEnd: func() int64 { end += growth; return end }}
			table.pacingEnabled.Store(true)
			began := time.Now()
			err := table.syncPaced(make([]*NamedQueue, batches*batchQueues), func(**NamedQueue) error {
				time.Sleep(syncTime)
				return nil
			})
			if got, want := time.Since(began), (batches+pauses)*syncTime; err != nil || got != want {
				t.Errorf("with a growth of %d: took %v of virtual time, want %v; error %v", growth, got, want, err)
			}
		})
	}
}

// Each item takes as long as the log needs to grow by LogBytesPerSync, as on a saturated disk.
func TestEachPaced_EndsWhenTheLogHasGrownTooFar(t *testing.T) {
	c := newCrowd(t, 2*batchQueues, 2, 100)
	var started atomic.Int64
	c.logEnd = func() int64 { return started.Load() * c.LogBytesPerSync() }
	together := make(chan struct{})
	err := eachPaced(c.Table, make([]int, 3), func(*int) error {
		if started.Add(1) == 1 {
			return nil
		}
		select {
		case together <- struct{}{}:
		case <-together:
		case <-time.After(time.Minute):
			return errors.New("the remaining items still run one after the other")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
