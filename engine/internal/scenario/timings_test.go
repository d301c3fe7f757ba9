package scenario

import (
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

func checkTimed(t *testing.T, what string, got Timing) {
	t.Helper()
	if got.Count == 0 || got.Longest <= 0 || got.Total < got.Longest {
		t.Errorf("%s: got %+v", what, got)
	}
}

// putUntilCounted puts m from two goroutines until the chosen wait has been counted once more.
func putUntilCounted(t *testing.T, s *Store, m *message.Message, choose func(PutWaits) Timing) {
	t.Helper()
	timing := func() Timing { return choose(s.Snapshot().PutWaits) }
	before := timing()
	giveUp := time.Now().Add(time.Minute)
	var writers sync.WaitGroup
	for range 2 {
		writers.Go(func() {
			for timing() == before && time.Now().Before(giveUp) {
				_, _ = putBriefly(s, m) // a wait counts whether or not it succeeds
			}
		})
	}
	writers.Wait()
	if timing() == before {
		t.Errorf("the wait was not counted: %+v", s.Snapshot().PutWaits)
	}
	checkTimed(t, "wait", timing())
}

// TestPut_WaitsWhileTheBacklogIsAtItsBound covers the two backlogs.
func TestSnapshot_SaysWhyPutsWait(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	only := func(want mmaptest.Op) func(mmaptest.Op) bool {
		return func(op mmaptest.Op) bool { return op == want }
	}
	for name, c := range map[string]struct {
		options Options
		stalled func(mmaptest.Op) bool
		wait    func(PutWaits) Timing
	}{
		"lock": {
			stalled: only(mmaptest.OpMap),
			wait:    func(w PutWaits) Timing { return w.Lock },
		},
		"next file": {
			stalled: only(mmaptest.OpMap),
			wait:    func(w PutWaits) Timing { return w.NextFile },
		},
		"disk blocks": {
			options: Options{CommitLogFileBytes: 256 << 20},
			stalled: only(mmaptest.OpAllocate),
			wait:    func(w PutWaits) Timing { return w.DiskBlocks },
		},
		"buffer": {
			options: Options{SyncPath: SyncPwrite, TransientBuffers: 2},
			stalled: only(mmaptest.OpWrite),
			wait:    func(w PutWaits) Timing { return w.Buffer },
		},
		"flush": {
			options: Options{Flush: FlushSync},
			stalled: isSync,
			wait:    func(w PutWaits) Timing { return w.Flush },
		},
		"retention": {
			options: Options{MaxLogBytes: 512 << 10},
			stalled: only(mmaptest.OpRemove),
			wait:    func(w PutWaits) Timing { return w.Retention },
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			c.options = withSystem(c.options, disk)
			s := openUnaudited(t, scratch(t), small(c.options), "only the counters matter")
			m := newMessage("t", 0, text("large", 7<<10))
			put(t, s, m)
			resume := stall(disk, c.stalled)
			defer resume()
			putUntilCounted(t, s, m, c.wait)
		})
	}
}

func TestSnapshot_TimesSyncsDirectReadsAndRecovery(t *testing.T) {
	t.Parallel()
	o := newPageCache().neverCached(Options{ColdRead: ColdDirect, ColdAfterBytes: backlogDoesNotFit})
	s := openStore(t, scratch(t), small(o))
	m := newMessage("t", 0, text("large", 9000))
	var all []stored
	for range 3 {
		all = append(all, asStored(m, put(t, s, m)))
	}
	dispatched(t, s)
	noErrors(t, consume(s, all, 1))

	got := s.Snapshot()
	checkTimed(t, "syncs", got.LogSyncs)
	checkTimed(t, "direct reads", got.DirectReads)
	if got.Recovery.Duration <= 0 {
		t.Errorf("recovery took %v", got.Recovery.Duration)
	}
	if got.PutWaits.Flush.Count+got.PutWaits.FlushBacklog.Count != 0 {
		t.Errorf("no put has waited for a flush, but got %+v", got.PutWaits)
	}
}
