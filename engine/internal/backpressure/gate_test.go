package backpressure

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/putwait"
)

const maxBacklog = 1000

var errInjected = errors.New("injected")

// A fakeStore has the backlogs and the failures that a test sets.
type fakeStore struct {
	appended, unflushed, undispatched              atomic.Int64
	deleting, diskFull, syncFailed, dispatchFailed atomic.Bool
	closing                                        chan struct{}
}

func (s *fakeStore) Appended() int64          { return s.appended.Load() }
func (s *fakeStore) FlushRoom(int64) int64    { return maxBacklog - s.unflushed.Load() }
func (s *fakeStore) MaxUnflushedBytes() int64 { return maxBacklog }
func (s *fakeStore) BacklogBytes() int64      { return s.undispatched.Load() }
func (s *fakeStore) MustWait(int64) bool      { return s.deleting.Load() }
func (s *fakeStore) Rejection() error         { return errorIf(s.diskFull.Load()) }
func (s *fakeStore) SyncFailure() error       { return errorIf(s.syncFailed.Load()) }
func (s *fakeStore) Err() error               { return s.Failure() }
func (s *fakeStore) Failure() error           { return errorIf(s.dispatchFailed.Load()) }

func errorIf(failed bool) error {
	if failed {
		return errInjected
	}
	return nil
}

func newGate(volumeBytes int64) (*Gate, *fakeStore) {
	s := &fakeStore{closing: make(chan struct{})}
	return NewGate(Config{Log: s, Retention: s, Dispatch: s, VolumeBytes: volumeBytes, Closing: s.closing}), s
}

// blockedPut fills the flush backlog, starts a put, and returns when that put waits.
func blockedPut(t *testing.T, g *Gate, s *fakeStore) <-chan error {
	t.Helper()
	s.unflushed.Store(maxBacklog)
	result := make(chan error, 1)
	go func() { result <- g.Wait(&putwait.Deadline{Timeout: time.Minute}) }()
	synctest.Wait()
	if len(result) > 0 {
		t.Fatalf("the put did not wait, and returned %v", <-result)
	}
	return result
}

func TestGate_HoldsPutsAtEachBound(t *testing.T) {
	for name, c := range map[string]struct {
		volume, unflushed, undispatched int64
		deleting                        bool
		want                            putwait.Cause
	}{
		"below the bounds": {unflushed: maxBacklog - 1, undispatched: maxBacklog - 1, want: putwait.None},
		"flush":            {unflushed: maxBacklog, want: putwait.FlushBacklog},
		"dispatch":         {undispatched: maxBacklog, want: putwait.DispatchBacklog},
		"small volume":     {volume: 10 * undispatchedDivisor, undispatched: 10, want: putwait.DispatchBacklog},
		"retention":        {deleting: true, want: putwait.Retention},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, s := newGate(c.volume)
			if err := g.Wait(nil); err != nil { // the gate remembers the room that it finds here
				t.Fatal(err)
			}
			s.appended.Store(max(c.unflushed, c.undispatched))
			s.unflushed.Store(c.unflushed)
			s.undispatched.Store(c.undispatched)
			s.deleting.Store(c.deleting)
			var counters putwait.Counters
			err := g.Wait(&putwait.Deadline{Timeout: time.Second, Counters: &counters})
			if c.want == putwait.None {
				if err != nil {
					t.Errorf("%s: %v", name, err)
				}
			} else if waits := counters[c.want].Timing().Count; !errors.Is(err, putwait.ErrOverloaded) || waits != 1 {
				t.Errorf("%s: got %v and %d waits for %v, want ErrOverloaded and 1", name, err, waits, c.want)
			}
		})
	}
}

func TestGate_ReleasesAWaitingPut(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*fakeStore)
		want  error
	}{
		"the flush catches up": {func(s *fakeStore) { s.unflushed.Store(0) }, nil},
		"a sync fails":         {func(s *fakeStore) { s.syncFailed.Store(true) }, nil}, // the append reports it
		"a disk fills up":      {func(s *fakeStore) { s.diskFull.Store(true) }, nil},   // the caller reports it
		"dispatch stops":       {func(s *fakeStore) { s.dispatchFailed.Store(true) }, errInjected},
		"the store closes":     {func(s *fakeStore) { close(s.closing) }, commitlog.ErrClosing},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, s := newGate(0)
			result := blockedPut(t, g, s)
			c.event(s)
			began := time.Now()
			if err := <-result; !errors.Is(err, c.want) || time.Since(began) > longestPoll {
				t.Errorf("%s: got %v after %v, want %v at the next poll", name, err, time.Since(began), c.want)
			}
		})
	}
}

// The backlog shrinks between two polls of a waiting put. Later puts with short deadlines must not
// take all the room before that put wakes up.
func TestGate_KeepsTheTurnOfAWaitingPut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, s := newGate(0)
		earlier := blockedPut(t, g, s)
		s.unflushed.Store(0)
		putAtOnce := func() error { return g.Wait(&putwait.Deadline{Timeout: time.Nanosecond}) }
		if err := putAtOnce(); !errors.Is(err, putwait.ErrOverloaded) {
			t.Errorf("a later put did not wait for its turn: got %v", err)
		}
		if err := errors.Join(<-earlier, putAtOnce()); err != nil {
			t.Error(err)
		}
	})
}
