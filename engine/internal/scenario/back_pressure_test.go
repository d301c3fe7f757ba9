package scenario

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// stall blocks the calls on the commit log's files that match, until resume is called.
func stall(disk *mmaptest.Faults, matches func(mmaptest.Op) bool) (resume func()) {
	resumed := make(chan struct{})
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if matches(op) && strings.Contains(path, "commitlog") {
			<-resumed
		}
		return nil
	})
	return sync.OnceFunc(func() { close(resumed) })
}

// putBriefly is a PutContext whose context ends soon.
func putBriefly(s *Store, m *message.Message) (PutResult, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	return s.PutContext(ctx, m)
}

// overloadable returns options for a store that can exceed the smallest bound on its backlog.
func overloadable(o Options) Options {
	o.CommitLogFileBytes, o.ColdAfterBytes, o.Allocate, o.Populate = 60<<20, 64<<20, AllocateSparse, PopulateNone
	return small(withDiskUsage(o, new(fakeDisk).usage)) // a small volume would lower the bound
}

func TestPut_WaitsWhileTheBacklogIsAtItsBound(t *testing.T) {
	skipIfShort(t)
	for _, laggard := range []string{"flush", "dispatch"} {
		t.Run(laggard, func(t *testing.T) {
			disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			var dispatch sync.Mutex
			o := overloadable(withMapper(Options{}, disk))
			o.OnArrived = func(message.Topic, int32, int64) {
				dispatch.Lock()
				defer dispatch.Unlock()
			}
			s := openUnaudited(t, scratch(t), o, "the log is large")
			resume := sync.OnceFunc(dispatch.Unlock)
			if laggard == "flush" {
				resume = stall(disk, isSync)
			} else {
				dispatch.Lock()
			}
			defer resume()
			m := newMessage("t", 0, text("large", 1<<20))
			for logOf(s).Appended() < logOf(s).MaxUnflushedBytes() {
				put(t, s, m)
			}
			end, waiting := logOf(s).Appended(), make(chan error, 1)
			go func() {
				_, err := s.PutBatch([]message.Message{*m})
				waiting <- err
			}()
			r, err := putBriefly(s, m)
			if !errors.Is(err, context.DeadlineExceeded) || r.Size != 0 || logOf(s).Appended() != end {
				t.Errorf("got %+v, %v; the log grew by %d bytes", r, err, logOf(s).Appended()-end)
			}
			putUntilCounted(t, s, m, func(w PutWaits) Timing {
				if laggard == "flush" {
					return w.FlushBacklog
				}
				return w.DispatchBacklog
			})
			resume()
			noErrors(t, <-waiting)
		})
	}
}

func TestPut_DoesNotWaitForUnconfirmedMessages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openUnaudited(t, scratch(t), overloadable(Options{Replicated: true}), "the log is large")
	m := keyedMessage("t", "", "key", text("large", 1<<20))
	for logOf(s).Appended() < logOf(s).MaxUnflushedBytes()+4<<20 {
		put(t, s, m)
	}
}

// In apache/rocketmq#721, puts outlasted their timeout on a stalled disk. Here they wait for the
// flush, then for a buffer or the next file, and meanwhile for each other.
func TestPut_StopsWaitingForAStalledDisk(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, o := range map[string]Options{
		"buffer": {TransientBuffers: 2, CommitLogFileBytes: 32 << 20, MaxBodyBytes: 1 << 20},
		"file":   {TransientBuffers: 8, CommitLogFileBytes: 256 << 10, MaxBodyBytes: 32 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			o.Flush = FlushSync
			o = withSystem(o, disk)
			s := openStore(t, scratch(t), small(o))
			m := newMessage("t", 0, text("large", int(o.MaxBodyBytes)))
			put(t, s, m)
			partsOf(s).SetPutTimeouts(time.Millisecond)
			resume := stall(disk, func(mmaptest.Op) bool { return true })
			defer resume()
			var stored atomic.Int64
			var writers sync.WaitGroup
			for range 4 {
				writers.Go(func() {
					for r, err := putBriefly(s, m); !errors.Is(err, ErrOverloaded); r, err = putBriefly(s, m) {
						appended := r.Size > 0
						if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrFlushTimeout) != appended {
							t.Errorf("got %+v, %v", r, err)
							return
						}
						stored.Add(int64(min(r.Size, 1)))
					}
				})
			}
			writers.Wait()
			r, err := s.Put(m)
			for ; errors.Is(err, ErrFlushTimeout); r, err = s.Put(m) {
				stored.Add(1)
			}
			if !errors.Is(err, ErrOverloaded) || r.Size != 0 {
				t.Errorf("Put: got %+v, %v", r, err)
			}
			resume()
			results, err := s.PutBatchContext(t.Context(), []message.Message{*m})
			if err != nil || results[0].QueueOffset != 1+stored.Load() {
				t.Errorf("afterwards: got %+v, %v; want offset %d", results, err, 1+stored.Load())
			}
		})
	}
}
