package explain

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/exp/trace"
)

func TestHistory_SplitsACallIntoItsCauses(t *testing.T) {
	const holderID, holderThread, ownThread = 1, 11, 12
	h := newHistory()
	holding := phase{period: period{0, 50}, state: trace.GoRunning, tid: holderThread}
	h.goroutines[holderID] = &goroutine{phases: []phase{holding}}
	h.threadSpans[holderThread] = []span{
		{period{0, 40}, classify(blocked, []string{"do_get_write_access"})},
		{period{40, 50}, classify(running, nil)},
	}
	h.threadSpans[ownThread] = []span{
		{period{0, 58}, classify(idle, nil)},
		{period{58, 70}, classify(runnable, nil)},
		{period{70, 77}, classify(running, nil)},
	}
	h.gcPauses = []span{{period{50, 55}, gcSite}}
	lock := classify(parked, []string{"sync.(*Mutex).Lock"})
	g := new(goroutine)
	g.beginPhase(phase{period: period{0, forever}, state: trace.GoWaiting, site: lock}, trace.NoGoroutine)
	g.beginPhase(phase{period: period{50, forever}, state: trace.GoRunnable, tid: holderThread}, holderID)
	g.beginPhase(phase{period: period{70, forever}, state: trace.GoRunning, tid: ownThread}, trace.NoGoroutine)

	got := make(map[Cause]int64)
	h.split(g, period{4, 100}, maxHolderChain, func(s span) { got[s.site.cause] += s.length() })
	want := map[Cause]int64{Journal: 36, StoreLock: 10, GC: 5, GoScheduler: 3, NoCPU: 12, Running: 7, NotExplained: 23}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
