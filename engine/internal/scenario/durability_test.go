package scenario

import (
	"errors"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/mmap/mmaptest"
)

var syncPaths = []SyncPath{SyncMsync, SyncPwrite}

func isSync(op mmaptest.Op) bool { return op == mmaptest.OpSync || op == mmaptest.OpSyncData }

// In etcd-io/etcd#6368 a new file vanished in a power cut because its directory was not synced. The
// blocks, length and name of a log file, and the name of the log directory, must be durable before
// the file's first message is acknowledged.
func TestPut_SyncsANewFileBeforeAcknowledging(t *testing.T) {
	t.Parallel()
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			m := newSeam(t)
			dir := filepath.Join(scratch(t), "store")
			o := m.options(Options{
				Flush:    FlushSync,
				SyncPath: path,
				Allocate: AllocateFallocate,
			})
			s := openStore(t, dir, o)
			const acknowledged = mmaptest.Op("acknowledged")
			for i := range 40 {
				p := put(t, s, newMessage("t", 0, text(body(i), 1000)))
				size := s.Options().CommitLogFileBytes
				name := segment.FileName(p.PhysicalOffset / size * size)
				m.Record(mmaptest.Event{Op: acknowledged, Path: filepath.Join(layoutOf(s).CommitLogDir(), name)})
			}
			trace := m.Trace()
			first := func(op mmaptest.Op, path string, from int) int {
				i := slices.IndexFunc(trace[from:], func(e mmaptest.Event) bool {
					return e.Op == op && e.Path == path
				})
				if i < 0 {
					t.Fatalf("%s of %s is missing in the trace", op, path)
				}
				return from + i
			}
			files := s.Snapshot().CommitLog.Rolls
			for i := range files {
				fileName := segment.FileName(i * s.Options().CommitLogFileBytes)
				file := filepath.Join(layoutOf(s).CommitLogDir(), fileName)
				at := 0
				for _, step := range []struct {
					op   mmaptest.Op
					path string
				}{
					{mmaptest.OpAllocate, file},
					{mmaptest.OpSyncFile, file},
					{mmaptest.OpSyncDir, layoutOf(s).CommitLogDir()},
					{mmaptest.OpMap, file}, {acknowledged, file},
				} {
					at = first(step.op, step.path, at) + 1
				}
				if ack := first(acknowledged, file, 0) + 1; ack != at {
					t.Errorf("%s: acknowledged at %d, before the steps that end at %d", file, ack, at)
				}
			}
			at := first(mmaptest.OpSyncDir, dir, 0)
			if at > first(acknowledged, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0)), 0) {
				t.Errorf("the name of the log directory was made durable after the first acknowledgement")
			}
		})
	}
}

// In apache/rocketmq#4463 a clean shutdown skipped a sync, although the checkpoint and the removed
// abort marker claimed that the data was durable. Close must sync the log, save the checkpoint,
// remove the marker and release the lock, in that order.
func TestClose_SyncsTheLogBeforeTheCheckpoint(t *testing.T) {
	t.Parallel()
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			m := newSeam(t)
			dir := scratch(t)
			o := m.options(Options{SyncPath: path, FlushInterval: never, CommitInterval: never})
			s := openStore(t, dir, o)
			for i := range 10 {
				put(t, s, newMessage("t", 0, body(i)))
			}
			before := readCheckpoint(t, dir)
			var syncs atomic.Int64
			m.SetRule(func(op mmaptest.Op, file string) error {
				if !isSync(op) || filepath.Dir(file) != layoutOf(s).CommitLogDir() {
					return nil
				}
				syncs.Add(1)
				if here, err := layoutOf(s).AbortMarker().Present(); err != nil || !here {
					t.Errorf("the log was synced after the abort marker was removed (%v)", err)
				}
				if now := readCheckpoint(t, dir); now != before {
					t.Errorf("log synced after the checkpoint was saved: %+v", now)
				}
				if _, err := Open(dir, s.Options()); err == nil {
					t.Error("the log was synced after the lock was released")
				}
				return nil
			})
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			m.SetRule(nil)
			if syncs.Load() == 0 {
				t.Error("Close synced nothing")
			}
			if after := readCheckpoint(t, dir); after.CommitLogMs <= before.CommitLogMs {
				t.Errorf("checkpoint: got %+v, was %+v", after, before)
			}
			clone := filepath.Join(scratch(t), "clone")
			if err := m.CrashClone(dir, clone, nil); err != nil {
				t.Fatal(err)
			}
			again := openStore(t, clone, small(Options{}))
			if n := len(scan(t, again)); n != 10 {
				t.Errorf("power cut after Close: %d records, want 10", n)
			}
		})
	}
}

// In apache/rocketmq#2706 a failed sync was only logged, and the producer was told that the put
// succeeded. Here every put that waits for the sync gets the error, and the flushed offset does not
// advance.
func TestFailedSync_FailsEveryWaitingPut(t *testing.T) {
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			m := newSeam(t)
			o := m.options(Options{Flush: FlushSync, SyncPath: path})
			s := openUnaudited(t, scratch(t), o, "a sync failed, so it cannot shut down cleanly")
			put(t, s, newMessage("t", 0, "good"))
			flushed := logOf(s).Flushed()

			release := make(chan struct{})
			entered := make(chan struct{}, 100)
			m.SetRule(func(op mmaptest.Op, _ string) error {
				if !isSync(op) {
					return nil
				}
				entered <- struct{}{}
				<-release
				return syscall.EIO
			})
			const writers = 8
			errs := make(chan error, writers)
			for i := range writers {
				go func() {
					_, err := s.Put(newMessage("t", 0, body(i)))
					errs <- err
				}()
			}
			<-entered
			close(release)
			for range writers {
				if err := <-errs; !errors.Is(err, ErrSyncFailed) {
					t.Errorf("put: got %v, want ErrSyncFailed", err)
				}
			}
			if got := logOf(s).Flushed(); got != flushed {
				t.Errorf("flushed: got %d, was %d before the failed sync", got, flushed)
			}
			if err := s.Close(); !errors.Is(err, ErrSyncFailed) {
				t.Errorf("close: got %v, want ErrSyncFailed", err)
			}
			if here, err := layoutOf(s).AbortMarker().Present(); err != nil || !here {
				t.Errorf("the abort marker was removed by a Close that lost data (%v)", err)
			}
		})
	}
}

// In wiredtiger/wiredtiger PR 4072 a sync succeeded after a failed one, although the kernel had
// dropped the dirty pages. After a failed sync this store accepts no messages and reports nothing
// more as durable.
func TestFailedSync_IsPermanent(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		for _, path := range syncPaths {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				m := newSeam(t)
				dir := scratch(t)
				o := m.options(Options{Flush: flush, SyncPath: path, FlushInterval: never})
				s := openUnaudited(t, dir, o, "a sync failed, so it cannot shut down cleanly")
				var acknowledged []stored
				for i := range 5 {
					msg := newMessage("t", 0, body(i))
					acknowledged = append(acknowledged, asStored(msg, put(t, s, msg)))
				}
				if err := s.Flush(); err != nil {
					t.Fatal(err)
				}
				durableMs := logOf(s).DurableMs()
				m.Fail(syscall.EIO, 1, mmaptest.OpSync, mmaptest.OpSyncData)
				if flush == FlushAsync {
					put(t, s, newMessage("t", 0, "lost"))
					if err := s.Flush(); !errors.Is(err, ErrSyncFailed) || !errors.Is(err, syscall.EIO) {
						t.Fatalf("flush: got %v, want ErrSyncFailed with EIO", err)
					}
				} else if _, err := s.Put(newMessage("t", 0, "lost")); !errors.Is(err, ErrSyncFailed) {
					t.Fatalf("put: got %v, want ErrSyncFailed", err)
				}
				for i := range 10 {
					if _, err := s.Put(newMessage("t", 0, body(i))); !errors.Is(err, ErrSyncFailed) {
						t.Fatalf("put %d after the failure: got %v, want ErrSyncFailed", i, err)
					}
				}
				if err := s.Flush(); !errors.Is(err, ErrSyncFailed) {
					t.Errorf("flush after the failure: got %v", err)
				}
				if got := logOf(s).DurableMs(); got != durableMs {
					t.Errorf("durable time moved from %d to %d", durableMs, got)
				}
				for _, r := range acknowledged {
					if got := read(t, s, r.offset); got != r {
						t.Errorf("read after the failure: got %+v, want %+v", got, r)
					}
				}
				clone := filepath.Join(scratch(t), "clone")
				if err := m.CrashClone(dir, clone, nil); err != nil {
					t.Fatal(err)
				}
				again := openStore(t, clone, small(Options{}))
				if got := scan(t, again); !slices.Equal(got, acknowledged) {
					t.Errorf("after a power cut: %d records, want the %d acknowledged", len(got), len(acknowledged))
				}
			})
		}
	}
}

// If the sync in Close fails, Close must not retry it, because a second sync would falsely succeed
// (wiredtiger/wiredtiger PR 4072).
func TestFailedSync_IsNotRetriedByClose(t *testing.T) {
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		t.Run(string(flush), func(t *testing.T) {
			m := newSeam(t)
			o := m.options(Options{Flush: flush, FlushInterval: never})
			s := openUnaudited(t, scratch(t), o, "a sync failed, so it cannot shut down cleanly")
			put(t, s, unwaited("t", 0, "lost"))
			m.Fail(syscall.EIO, 1, mmaptest.OpSync, mmaptest.OpSyncData)
			if err := s.Close(); !errors.Is(err, ErrSyncFailed) {
				t.Errorf("close: got %v, want ErrSyncFailed", err)
			}
			if here, err := layoutOf(s).AbortMarker().Present(); err != nil || !here {
				t.Errorf("the abort marker was removed by a Close that lost data (%v)", err)
			}
		})
	}
}

// In apache/rocketmq#3408 the first message of a new file was wrongly reported as not synced,
// because the flush checked only one file.
func TestPut_AcknowledgesTheFirstMessageOfAFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		o := newSeam(t).options(Options{
			Flush:              FlushSync,
			SyncPath:           path,
			CommitLogFileBytes: 4096,
			PutTimeout:         time.Minute,
		})
		s := openStore(t, scratch(t), o)
		for i := range 150 {
			put(t, s, newMessage("t", 0, text(body(i), 2500))) // one message per file
			if logOf(s).Flushed() < logOf(s).Appended() {
				t.Fatalf("message %d: acknowledged at flushed %d, appended %d",
					i, logOf(s).Flushed(), logOf(s).Appended())
			}
		}
		if rolls := s.Snapshot().CommitLog.Rolls; rolls != 150 {
			t.Errorf("rolls: got %d, want one per message", rolls)
		}
	}
}

// In apache/rocketmq#574 a put that raced with shutdown was acknowledged and then lost.
func TestPut_RacingWithCloseIsRejectedOrKept(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const writers = 8
	for round := range cases(192) { // every 4 rounds cover all option combinations
		o := newSeam(t).options(Options{SyncPath: syncPaths[round/2%2]})
		if round%2 == 0 {
			o.Flush = FlushSync
		}
		dir := scratch(t)
		s := openStore(t, dir, o)
		var mu sync.Mutex
		acknowledged := make(map[int64]stored)
		var writing sync.WaitGroup
		ready := make(chan struct{}, writers)
		for w := range writers {
			writing.Go(func() {
				for i := 0; ; i++ {
					msg := newMessage("t", int32(w), body(i))
					p, err := s.Put(msg)
					if i == round%4 {
						ready <- struct{}{}
					}
					if err != nil {
						if !errors.Is(err, ErrClosing) {
							t.Errorf("late put: got %v, want ErrClosing", err)
						}
						return
					}
					mu.Lock()
					acknowledged[p.PhysicalOffset] = asStored(msg, p)
					mu.Unlock()
					runtime.Gosched() // let the other writers and Close run
				}
			})
		}
		for range writers {
			<-ready
		}
		if err := s.Close(); err != nil {
			t.Fatalf("close: %v", err)
		}
		writing.Wait()
		clone := filepath.Join(scratch(t), "clone")
		if err := diskOf(o).(*seam).CrashClone(dir, clone, nil); err != nil {
			t.Fatal(err)
		}
		again := openStore(t, clone, newSeam(t).options(Options{}))
		got := scan(t, again)
		if len(got) != len(acknowledged) {
			t.Fatalf("round %d: %d records after Close, %d acknowledged", round, len(got), len(acknowledged))
		}
		for _, r := range got {
			if acknowledged[r.offset] != r {
				t.Fatalf("round %d: got %+v, acknowledged %+v", round, r, acknowledged[r.offset])
			}
		}
		again.Close()
	}
}

// With FlushSync, messages that do not wait must still become durable and must not occupy the
// transient buffers forever. In apache/rocketmq#7233 the durable position never advanced in one
// flush mode.
func TestFlushSync_FlushesMessagesThatDoNotWait(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			o := small(Options{Flush: FlushSync, SyncPath: path, FlushThoroughInterval: 20 * time.Millisecond})
			s := openStore(t, scratch(t), o)
			const n = 200 // more than all transient buffers can hold
			for i := range n {
				put(t, s, unwaited("t", 0, text(body(i), 1000)))
			}
			eventually(t, "all messages are durable", func() bool { return logOf(s).Flushed() == logOf(s).Appended() })
		})
	}
}

// The abort marker exists while the store is open, and Close removes it.
func TestAbortMarker_ExistsWhileTheStoreIsOpen(t *testing.T) {
	dir := scratch(t)
	s := openStore(t, dir, small(Options{}))
	if here, err := storedir.Layout(dir).AbortMarker().Present(); err != nil || !here {
		t.Errorf("open store without abort marker (%v)", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Errorf("second Close: got %v, want the result of the first", err)
	}
	if here, err := storedir.Layout(dir).AbortMarker().Present(); err != nil || here {
		t.Errorf("closed store has an abort marker (%v)", err)
	}
}

// In apache/rocketmq#7539 each retry after a failed mmap left another large file, until the disk
// was full. Here puts fail without leaving files, and succeed again once mmap works.
func TestPut_LeavesNoFilesWhenMappingFails(t *testing.T) {
	skipIfShort(t)
	m := newSeam(t)
	m.Fail(syscall.ENOMEM, 1<<30, mmaptest.OpMap)
	s := openStore(t, scratch(t), m.options(Options{}))
	for i := range 20 {
		if _, err := s.Put(newMessage("t", 0, body(i))); !errors.Is(err, syscall.ENOMEM) {
			t.Fatalf("put %d: got %v, want ENOMEM", i, err)
		}
		if left := names(t, layoutOf(s).CommitLogDir()); len(left) > 1 {
			t.Fatalf("put %d left %v", i, left)
		}
	}
	m.SetRule(nil)
	eventually(t, "a put succeeds", func() bool {
		_, err := s.Put(newMessage("t", 0, "healed"))
		return err == nil
	})
}
