package scenario

import (
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
)

// The simulated clock advances only while all goroutines sleep. A message that becomes readable
// without any time passing has therefore woken the dispatcher, whichever event made it eligible.
func TestIdleStore_DispatchesAtOnce(t *testing.T) {
	for name, o := range map[string]Options{
		"async":      {},
		"committed":  {SyncPath: SyncPwrite},
		"sync":       {Flush: FlushSync},
		"sync msync": {Flush: FlushSync, SyncPath: SyncMsync},
		"replicated": {Replicated: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := openUnaudited(t, scratch(t), small(o), "the audit does not confirm its own messages")
				for i := range 3 {
					time.Sleep(1234 * time.Millisecond)
					now := time.Now()
					p := put(t, s, newMessage("t", 0, body(i)))
					synctest.Wait()
					if o.SyncPath == SyncPwrite {
						noErrors(t, s.Flush())
					}
					if o.Replicated {
						noErrors(t, s.Confirm(p.End()))
					}
					noErrors(t, s.Wait(t.Context(), "t", 0, p.QueueOffset))
					if waited := time.Since(now); waited != 0 || p.StoreTimestamp != now.UnixMilli() {
						t.Errorf("message %d: readable after %v; stored at %d, want %d",
							i, waited, p.StoreTimestamp, now.UnixMilli())
					}
				}
				synctest.Wait() // the dispatcher wakes the reader before it advances its offset
				checkDerived(t, s)
			})
		})
	}
}

// Each put races with the dispatcher, which is about to fall asleep after the previous one. If a
// wake-up were lost, only a timer could end the wait, and the simulated clock would advance.
func TestPut_AlwaysWakesTheDispatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: 8 << 20, ConsumeQueueFileBytes: 1 << 20}))
		began := time.Now()
		for i := range int64(cases(20_000)) {
			put(t, s, newMessage("t", 0, "x"))
			for range 10_000 { // spin, to put again at the moment at which the dispatcher finishes
				if _, next := s.QueueBounds("t", 0); next > i {
					break
				}
			}
			if i%2 == 1 {
				noErrors(t, s.Wait(t.Context(), "t", 0, i))
			}
		}
		if waited := time.Since(began); waited != 0 {
			t.Errorf("the messages waited for %v", waited)
		}
	})
}

// No service polls in a store that has nothing to do, even if a delayed message is waiting. That
// message is still delivered on time.
func TestIdleStore_SleepsUntilADelayedMessageIsDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{DelayLevels: "5s"}))
		time.Sleep(1234 * time.Millisecond)
		m, began := newMessage("t", 0, "later"), time.Now()
		m.Properties = []byte("DELAY\x011\x02")
		put(t, s, m)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		for name, idle := range map[string]func() time.Duration{
			"dispatch": partsOf(s).Dispatcher.Idle,
			"delivery": partsOf(s).UntilDelivery,
			"cleaner":  partsOf(s).Cleaner.Idle,
		} {
			if got := idle(); got < time.Second {
				t.Errorf("%s sleeps for %v", name, got)
			}
		}
		noErrors(t, s.Wait(t.Context(), "t", 0, 0))
		const deliveryInterval = 20 * time.Millisecond
		if late := time.Since(began) - 5*time.Second; late < 0 || late > deliveryInterval {
			t.Errorf("delivered %v after it was due", late)
		}
	})
}
