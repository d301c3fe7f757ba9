package scenario

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/mmap/mmaptest"
)

// rarelyFlushed returns the options of a store whose log is flushed only on request.
func rarelyFlushed() Options {
	return small(Options{FlushInterval: never, CommitLogFileBytes: 1 << 20})
}

// putResult returns a handler that puts a message to the topic "results".
func putResult(s *Store) func(*StoredMessage) error {
	return func(*StoredMessage) error {
		_, err := s.Put(newMessage("results", 0, ""))
		return err
	}
}

// runConsumer runs a consumer until stop is called, which returns the error of Consume.
func runConsumer(t *testing.T, s *Store, c Consumer, handle func(*StoredMessage) error) (stop func() error) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Consume(ctx, c, handle) }()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-done
	})
	t.Cleanup(func() { _ = stop() })
	return stop
}

// onLogSync calls f in each sync of the commit log, which fails with f's error.
func onLogSync(m *seam, f func() error) {
	m.SetRule(func(op mmaptest.Op, path string) error {
		if (op == mmaptest.OpSync || op == mmaptest.OpSyncData) && filepath.Base(filepath.Dir(path)) == "commitlog" {
			return f()
		}
		return nil
	})
}

func wantSaved(t *testing.T, s *Store, want int64) {
	t.Helper()
	if saved := savedPositions(t, s); len(saved) != 1 || saved[0].Next != want {
		t.Fatalf("saved %+v, want one position at %d", saved, want)
	}
}

func wantFlushed(t *testing.T, s *Store) {
	t.Helper()
	if flushed, appended := logOf(s).Flushed(), logOf(s).Appended(); flushed != appended {
		t.Fatalf("the log is flushed up to %d of %d", flushed, appended)
	}
}

func TestPositions_WaitForWhatTheHandlerHasPut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newSeam(t)
		s := openStore(t, scratch(t), m.options(rarelyFlushed()))
		time.Sleep(time.Second) // the first flush interval ends at once
		putMany(t, s, "t", 100)
		runConsumer(t, s, billing, putResult(s))
		time.Sleep(5 * time.Second)
		wantPosition(t, s, billing, 100)
		wantResults := func(want int64) {
			t.Helper()
			again := afterPowerCut(t, m, s, nil)
			wantPosition(t, again, billing, want)
			if _, results := again.QueueBounds("results", 0); results != want {
				t.Errorf("got %d results, want %d", results, want)
			}
		}
		wantResults(0)
		noErrors(t, s.Flush())
		time.Sleep(time.Second)
		wantResults(100)
	})
}

// The consumer is always ahead of the flushed log when the loop looks at it.
func TestPositions_KeepUpWhileTheLogIsNeverWhollyFlushed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := rarelyFlushed()
		o.FlushInterval = 0 // the default
		s := openStore(t, scratch(t), o)
		runConsumer(t, s, billing, putResult(s))
		const pause, limit = 7 * time.Millisecond, 2 * time.Second
		for i := range int64(1500) {
			put(t, s, newMessage("t", 0, ""))
			time.Sleep(pause)
			if lag := time.Duration(i-savedPositions(t, s)[0].Next) * pause; lag > limit {
				t.Fatalf("the saved position is %v old", lag)
			}
		}
	})
}

// apache/pulsar#180: a consumer that failed at one message repeated all earlier ones after each restart.
func TestConsume_SavesThePositionHoweverItEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(cancel func()) error{
		"error": func(func()) error { return errHandler },
		"panic": func(func()) error { panic("bug") },
		"cancel": func(cancel func()) error {
			cancel()
			return context.Canceled
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, scratch(t), enginetest.HoldLoops(rarelyFlushed(), "positions"))
			putMany(t, s, "t", 600)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			func() {
				defer func() { _ = recover() }()
				_ = s.Consume(ctx, billing, func(m *StoredMessage) error {
					if m.QueueOffset == 500 {
						return end(cancel)
					}
					return putResult(s)(m)
				})
			}()
			wantSaved(t, s, 500)
			wantFlushed(t, s)
		})
	}
}

func TestSetPosition_FlushesOnlyForAMoveForward(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), rarelyFlushed())
		time.Sleep(time.Second) // the first flush interval ends at once
		for range 10 {
			put(t, s, newMessage("t", 0, ""))
		}
		noErrors(t, s.SetPosition(billing, 10))
		wantSaved(t, s, 10)
		wantFlushed(t, s)

		flushed := logOf(s).Flushed()
		put(t, s, newMessage("t", 0, ""))
		noErrors(t, s.SetPosition(billing, 4))
		wantSaved(t, s, 4)
		noErrors(t, s.ForgetConsumer(billing))
		_ = s.Consume(t.Context(), billing, func(*StoredMessage) error { return errHandler })
		wantSaved(t, s, 0)
		if logOf(s).Flushed() != flushed {
			t.Error("the log was flushed for a position that implies no work")
		}
	})
}

func TestPositions_AreSavedBeforeAFileThatTheyHavePassedIsDeleted(t *testing.T) {
	for _, bySize := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			o := small(Options{FlushInterval: never, MaxLogBytes: 256 << 10})
			s := openStore(t, scratch(t), enginetest.HoldLoops(o, "positions"))
			putMany(t, s, "t", 200)
			runConsumer(t, s, billing, putResult(s))
			synctest.Wait()
			for bySize && logOf(s).MinOffset() == 0 {
				put(t, s, newMessage("filler", 0, text("filler", 4000)))
				synctest.Wait()
			}
			if !bySize {
				_, err := s.DeleteOldest(math.MaxInt64)
				noErrors(t, err)
				wantFlushed(t, s)
			}
			killed := openStore(t, kill(t, s), o)
			putMany(t, killed, "t", 1)
			wantConsumed(t, killed, billing, 200, 201)
		})
	}
}

func TestBackup_HasThePositionsOfItsBeginningWhilePutsContinue(t *testing.T) {
	t.Parallel()
	m := newSeam(t)
	s := openStore(t, scratch(t), m.options(enginetest.HoldLoops(rarelyFlushed(), "positions", "flush")))
	putMany(t, s, "t", 10)
	runConsumer(t, s, billing, putResult(s))
	eventually(t, "the consumer has caught up", func() bool {
		next, _ := s.Position(billing)
		return next == 10
	})
	onLogSync(m, func() error { return putResult(s)(nil) })
	defer m.SetRule(nil)
	dir := scratch(t)
	noErrors(t, s.Backup(dir))
	if saved, err := storedir.Layout(dir).LoadConsumers(); err != nil || saved[0].Next != 10 {
		t.Errorf("the backup has %+v, error %v", saved, err)
	}
}

// blockPositionsFile makes each save of the positions fail until unblock is called.
func blockPositionsFile(t *testing.T, s *Store) (unblock func()) {
	path := layoutOf(s).ConsumersPath()
	noErrors(t, os.Remove(path), os.MkdirAll(filepath.Join(path, "in the way"), 0o700))
	return func() { noErrors(t, os.RemoveAll(path)) }
}

func TestPositions_ThatCannotBeSavedAreReportedAndStopNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{}))
		stop := runConsumer(t, s, billing, putResult(s))
		synctest.Wait()
		unblock := blockPositionsFile(t, s)
		putMany(t, s, "t", 10)
		time.Sleep(2 * time.Second)
		if failures := s.Snapshot().Failures; !strings.Contains(failures["positions"], "consumers.json") {
			t.Errorf("the failures are %v", failures)
		}
		expireAll(t, s)
		if err := stop(); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "not saved") {
			t.Errorf("got %v", err)
		}
		unblock()
		time.Sleep(2 * time.Second)
		wantSaved(t, s, 10)
		if failures := s.Snapshot().Failures; failures != nil {
			t.Errorf("the failures are still %v", failures)
		}
	})
}

func TestPositions_NeverPassWorkThatAFailedSyncHasLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newSeam(t)
		s := openUnaudited(t, scratch(t), m.options(rarelyFlushed()), "its log fails")
		time.Sleep(time.Second) // the first flush interval ends at once
		putMany(t, s, "t", 10)
		stop := runConsumer(t, s, billing, putResult(s))
		synctest.Wait()
		onLogSync(m, func() error { return syscall.EIO })
		if err := stop(); !errors.Is(err, context.Canceled) || !errors.Is(err, ErrSyncFailed) {
			t.Errorf("got %v", err)
		}
		time.Sleep(2 * time.Second)
		if err := s.Close(); !errors.Is(err, ErrSyncFailed) {
			t.Errorf("Close: got %v", err)
		}
		wantSaved(t, s, 0)
	})
}

func TestConsume_LetsItsHandlerUsePositionsAndClose(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), rarelyFlushed())
	putMany(t, s, "t", 10)
	other := Consumer{Name: "other", Topic: "t"}
	err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
		wantPosition(t, s, billing, m.QueueOffset)
		if err := s.SetPosition(billing, 0); !errors.Is(err, ErrConsumerRunning) {
			t.Errorf("got %v", err)
		}
		noErrors(t, putResult(s)(m), s.SetPosition(other, 10), s.ForgetConsumer(other))
		if m.QueueOffset == 7 {
			return s.Close()
		}
		return nil
	})
	if !errors.Is(err, ErrClosing) {
		t.Errorf("got %v", err)
	}
	wantSaved(t, s, 7)
}

// Each consumer is in its handler when the context ends, and then puts a result. The first sync of the
// log lasts until all have done so, as it would on a slow disk.
func TestConsumers_ThatStopTogetherShareTheirSyncs(t *testing.T) {
	count := 1000
	if *long {
		count = 10_000
	}
	dir, m := scratch(t), newSeam(t)
	o := m.options(enginetest.HoldLoops(Options{FlushInterval: never, CommitLogFileBytes: 4 << 20}, "positions"))
	// With positions from an earlier Open, each save adds one line to the file.
	saved := make([]storedir.ConsumerPosition, count)
	for i := range saved {
		saved[i].ConsumerKey = storedir.ConsumerKey{Name: fmt.Sprint(i), Topic: "t"}
	}
	noErrors(t, openStore(t, dir, o).Close(), storedir.Layout(dir).SaveConsumers(saved))
	s := openStore(t, dir, o)
	putMany(t, s, "t", 1)

	ctx, stop := context.WithCancel(t.Context())
	var started, handled, running sync.WaitGroup
	started.Add(count)
	handled.Add(count)
	for _, p := range saved {
		running.Go(func() {
			err := s.Consume(ctx, Consumer{Name: p.Name, Topic: "t"}, func(m *StoredMessage) error {
				defer handled.Done()
				started.Done()
				<-ctx.Done()
				return putResult(s)(m)
			})
			if !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
	}
	started.Wait()
	onLogSync(m, func() error {
		handled.Wait()
		return nil
	})
	before := s.Snapshot().CommitLog.Syncs
	stop()
	running.Wait()

	flushes, writes := s.Snapshot().CommitLog.Syncs-before, strings.Count(positionsFile(t, s), `"positions"`)
	t.Logf("%d consumers: %d syncs of the log, %d of the positions", count, flushes, writes)
	if flushes > 2 || writes > count/20 {
		t.Error("too many syncs")
	}
	for _, p := range savedPositions(t, s) {
		if p.Next != 1 {
			t.Fatalf("saved %+v", p)
		}
	}
}
