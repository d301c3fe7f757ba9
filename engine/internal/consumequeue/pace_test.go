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

// The pace is set between two batches, so the syncs between two calls of Appended are one batch.
func TestFlusher_SyncsInBatchesThatFollowTheLog(t *testing.T) {
	const queues = 6 * minBatch
	for name, want := range map[string]struct {
		growth  int64 // of the log during one batch, in shares of LogBytesPerSync for one queue
		largest int
	}{
		"slow log": {0, minBatch},
		"fast log": {2 * minBatch, 2 * minBatch},
	} {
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
				end += want.growth * c.LogBytesPerSync() / queues
			}
			return end
		}
		c.step(2)
		c.logEnd()
		if seen-first != queues || c.calls(mmaptest.OpSyncFS) != 1 || largest != want.largest {
			t.Errorf("%s: %d syncs, at most %d at once, and %d of the file system",
				name, seen-first, largest, c.calls(mmaptest.OpSyncFS))
		}
	}
}

// With 2,000 queues on a hard disk, batches that tried to keep to LogBytesPerSync starved the log.
func TestSyncPaced_LeavesHalfOfASlowDiskToTheLog(t *testing.T) {
	const syncTime, logBytesPerSecond = 16 * time.Millisecond, 40e6
	c := newCrowd(t, 64, 2, 100)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c.logEnd = func() int64 { return int64(time.Since(began).Seconds() * logBytesPerSecond) }
		queues := make([]*NamedQueue, 2000)
		disk := make(chan bool, 1) // serves one sync at a time
		err := c.syncPaced(queues, func(**NamedQueue) error {
			disk <- true
			time.Sleep(syncTime)
			<-disk
			return nil
		})
		if busy := time.Duration(len(queues)) * syncTime; err != nil || busy > time.Since(began)/2 {
			t.Errorf("the syncs took %v of %v; error %v", busy, time.Since(began), err)
		}
	})
}

// Pauses at full speed let the checkpoint lag by gigabytes.
func TestSyncPaced_DoesNotPauseBehindItsSchedule(t *testing.T) {
	c := newCrowd(t, 64, 2, 100)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var logEnd atomic.Int64
		c.logEnd = logEnd.Load
		err := c.syncPaced(make([]*NamedQueue, 2*minBatch), func(**NamedQueue) error {
			logEnd.Add(1 << 30)
			time.Sleep(time.Second)
			return nil
		})
		if err != nil || time.Since(began) != 2*time.Second {
			t.Errorf("two batches of 1s took %v of virtual time; error %v", time.Since(began), err)
		}
	})
}

// Each item takes as long as the log needs to grow by LogBytesPerSync, as on a saturated disk.
func TestEachPaced_EndsWhenTheLogHasGrownTooFar(t *testing.T) {
	c := newCrowd(t, 2*minBatch, 2, 100)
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
