package commitlog

import (
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/service"
)

// If the appenders woken by a sync append again immediately, the next sync serves most of them. The
// test uses one CPU, where the first appender to join would otherwise switch to the flusher.
func TestGroupSync_IncludesRunnableAppenders(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const appenders, rounds = 16, 200
	var g group
	joined := service.NewWaker()
	var all sync.WaitGroup
	defer all.Wait()
	for range appenders {
		all.Go(func() {
			for range rounds {
				r := g.join(time.Hour)
				joined.Wake()
				<-r.done
			}
		})
	}
	syncs := 0
	for served := 0; served < appenders*rounds; syncs++ {
		<-joined.C()
		g.yieldToWriters()
		n, _ := g.sync(func() error { return nil })
		served += n
	}
	if syncs > 4*rounds {
		t.Errorf("%d syncs for %d rounds of %d appenders, want at most %d", syncs, rounds, appenders, 4*rounds)
	}
}

// The members of a round share one timer, but each still waits for its own full timeout.
func TestGroup_GivesEachWaiterItsFullTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 5 * time.Second
		g := new(group)
		var members sync.WaitGroup
		// The members join after 0, 3 and 6 s.
		for _, want := range []error{ErrFlushTimeout, ErrFlushTimeout, nil} {
			members.Go(func() {
				start := time.Now()
				err := g.join(timeout).wait(timeout)
				if took := time.Since(start); !errors.Is(err, want) || err != nil && took != timeout {
					t.Errorf("got %v after %v, want %v", err, took, want)
				}
			})
			time.Sleep(3 * time.Second)
		}
		if _, err := g.sync(func() error { return nil }); err != nil {
			t.Error(err)
		}
		members.Wait()
	})
}
