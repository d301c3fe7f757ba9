package explain

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const (
	us = int64(time.Microsecond)
	ms = int64(time.Millisecond)

	faultAddress, oddAddress = 1<<63 + 0x100, 1<<63 + 0x200
)

// A script plays the events of one CPU, on which the thread "worker-1" alternates with a stranger.
type script struct {
	timeline
	tally *tally
}

var worker, stranger = task{7, nameOf("worker-1")}, task{9, nameOf("stranger")}

func nameOf(text string) (name taskName) {
	copy(name[:], text)
	return name
}

func newScript() *script {
	s := &script{tally: newTally()}
	s.timeline = timeline{
		symbols: &symbols{kernel: []kernelSymbol{{faultAddress, "filemap_fault"}, {oddAddress, "odd_driver_wait"}}},
		sites:   newSiteTable(), threads: make(map[uint32]*thread), cpuStopState: cpuStolen,
		isTraced:    func(pid uint32) bool { return pid == worker.id },
		readThreads: func() map[uint32]*thread { return make(map[uint32]*thread) },
		emit:        newThreadStalls(s.tally).add,
	}
	return s
}

func (s *script) leave(at int64, st state, chain ...uint64) {
	s.add(&event{
		kind: switched, at: at, pid: worker.id, tid: worker.id,
		prev: worker, next: stranger, prevState: st, chain: chain,
	})
}

func (s *script) resume(wokenAt, at int64) {
	s.add(&event{kind: woken, at: wokenAt, next: worker})
	s.add(&event{kind: switched, at: at, pid: stranger.id, prev: stranger, next: worker, prevState: blocked})
}

// lostTimes returns the totals by "operation/cause/function".
func lostTimes(t *tally) map[string]int64 {
	lost := make(map[string]int64)
	for key, total := range t.totals {
		lost[key.operation+"/"+string(key.cause)+"/"+key.function] = int64(total.Total)
	}
	return lost
}

func TestFindings_CPUWaitsAreTroubleOnlyIfOneThreadStarves(t *testing.T) {
	for poolSize, want := range map[int64]bool{1: true, 10: false} {
		stalls := newThreadStalls(newTally())
		pool := make([]thread, poolSize)
		for i := range int64(100) {
			next := &pool[i%poolSize]
			stalls.add(next, span{period{10 * i * ms, (10*i + 6) * ms}, classify(runnable, nil)})
			stalls.add(next, span{site: classify(idle, nil)})
		}
		e := &Explanation{Duration: time.Second}
		stalls.tally.fill(e)
		if findings, _ := e.Findings(); findings[0].Trouble != want {
			t.Errorf("with %d threads, got %+v, want Trouble to be %v", poolSize, findings[0], want)
		}
	}
}

func TestTimeline_FindsTheStallsOfAThread(t *testing.T) {
	key := func(c Cause) string { return "worker/" + string(c) + "/" }
	shortFaults := func(work int64) func(*script) {
		return func(s *script) {
			for i := range int64(4) {
				at := i * (300*us + work)
				s.leave(at, blocked, faultAddress)
				s.resume(at+300*us, at+300*us)
			}
		}
	}
	for name, c := range map[string]struct {
		play func(*script)
		want map[string]int64
	}{
		"an idle thread has none": {
			func(s *script) { s.leave(0, idle); s.resume(50*ms, 50*ms) },
			map[string]int64{},
		},
		"the wait for a CPU is not part of the sleep": {
			func(s *script) { s.leave(0, blocked, faultAddress); s.resume(5*ms, 7*ms) },
			map[string]int64{key(FaultRead): 5 * ms, key(NoCPU): 2 * ms},
		},
		"an unknown stack has its function": {
			func(s *script) { s.leave(0, blocked, oddAddress); s.resume(5*ms, 5*ms) },
			map[string]int64{key(Other) + "odd_driver_wait": 5 * ms},
		},
		"a stall that outlasts the trace counts": {
			func(s *script) { s.leave(60*ms, blocked, faultAddress) },
			map[string]int64{key(FaultRead): 40 * ms},
		},
		"no stall spans lost events": {
			func(s *script) {
				s.leave(0, blocked, faultAddress)
				s.add(&event{kind: eventsLost})
				s.resume(9*ms, 9*ms)
			},
			map[string]int64{},
		},
		"a thread that hangs is found again after lost events": {
			func(s *script) {
				hung := &thread{name: worker.name, state: blocked, stateSince: 30 * ms, initialStack: []string{"filemap_fault"}}
				s.readThreads = func() map[uint32]*thread { return map[uint32]*thread{worker.id: hung} }
				s.leave(0, blocked, faultAddress)
				s.add(&event{kind: ticked, at: 20 * ms, cpu: 1})
				s.add(&event{kind: eventsLost})
			},
			map[string]int64{key(FaultRead): 90 * ms},
		},
		"a tick of the host's process does not make idle time stolen": {
			func(s *script) {
				s.add(&event{kind: ticked, at: ms}) // in a container, its PID is 0
				s.add(&event{kind: switched, at: ms, pid: worker.id, prev: worker, prevState: runnable})
				s.add(&event{kind: switched, at: 51 * ms, next: worker})
			},
			map[string]int64{key(NoCPU): 50 * ms},
		},
		"a quota gets no more time than cpu.stat reports": {
			func(s *script) {
				s.quotas.releases = []release{{period{45 * ms, 55 * ms}, 30 * ms}}
				s.leave(0, runnable)
				s.resume(50*ms, 50*ms)
			},
			map[string]int64{key(Quota): 30 * ms, key(NoCPU): 20 * ms},
		},
		"a quota gets no time in which the CPU ran the process": {
			func(s *script) {
				s.quotas.releases = []release{{period{45 * ms, 55 * ms}, 400 * ms}} // on many CPUs
				s.leave(0, runnable)
				s.cpus[0].addUserCode(period{0, 10 * ms})
				s.resume(50*ms, 50*ms)
			},
			map[string]int64{key(Quota): 40 * ms, key(NoCPU): 10 * ms},
		},
		"a quota gets no wait that ends before the throttling does": {
			func(s *script) {
				s.quotas.releases = []release{{period{45 * ms, 55 * ms}, 400 * ms}}
				s.leave(0, runnable)
				s.resume(20*ms, 20*ms)
			},
			map[string]int64{key(NoCPU): 20 * ms},
		},
		"a throttling that outlasts the trace is no wait for a CPU": {
			func(s *script) {
				s.quotas.releases = []release{{period{0, 10 * ms}, 90 * ms}}
				s.leave(20*ms, runnable)
			},
			map[string]int64{},
		},
		"short waits in a row are one stall":       {shortFaults(20 * us), map[string]int64{key(FaultRead): 1200 * us}},
		"short waits between work are not a stall": {shortFaults(500 * us), map[string]int64{}},
		"an idle CPU without ticks is not stopped": {
			func(s *script) {
				s.add(&event{kind: ticked, at: ms, pid: worker.id})
				s.add(&event{kind: switched, at: ms, pid: worker.id, prev: worker, prevState: runnable}) // by a quota
				s.add(&event{kind: switched, at: 51 * ms, next: worker})
			},
			map[string]int64{key(NoCPU): 50 * ms},
		},
		"an overdue tick reveals the hypervisor": {
			func(s *script) {
				s.leave(0, idle)
				s.resume(ms, ms)
				s.add(&event{kind: ticked, at: 2 * ms})
				s.add(&event{kind: ticked, at: 12*ms + tickPeriodNs})
			},
			map[string]int64{key(Hypervisor): 10 * ms},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScript()
			c.play(s)
			s.endAllThreads(100 * ms)
			if diff := cmp.Diff(c.want, lostTimes(s.tally)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestThreadStalls_KeepsTheGoroutinesOfOneThreadApart(t *testing.T) {
	stalls, th := newTally(), &thread{name: worker.name}
	threads := newThreadStalls(stalls)
	threads.add(th, span{period{0, 5 * ms}, classify(blocked, []string{"filemap_fault", "main.read"})})
	threads.add(th, span{period{5 * ms, 7 * ms}, classify(runnable, []string{"engine.(*Store).put"})})
	threads.add(th, span{site: classify(unknown, nil)})
	want := map[string]int64{"worker/" + string(FaultRead) + "/": 5 * ms, "append/" + string(NoCPU) + "/": 2 * ms}
	if diff := cmp.Diff(want, lostTimes(stalls)); diff != "" {
		t.Error(diff)
	}
}

func TestTally_CountsConcurrentStallsOfTheMachineOnce(t *testing.T) {
	stalls := newTally()
	for _, p := range []period{{2 * ms, 4 * ms}, {5 * ms, 7 * ms}, {0, 10 * ms}, {8 * ms, 12 * ms}} {
		stalls.addMachineStall(span{p, gcSite})
	}
	var e Explanation
	stalls.fill(&e)
	want := []Total{{Operation: Machine, Cause: GC, Total: 12 * time.Millisecond, Longest: 10 * time.Millisecond, Count: 1}}
	if diff := cmp.Diff(want, e.Totals); diff != "" || len(e.Longest) != 1 {
		t.Errorf("got the longest stalls %v, want one; totals: %s", e.Longest, diff)
	}
}

func TestTally_KeepsAllTimeInBoundedMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	const count = maxSamples + maxSites
	stalls, sites := newTally(), newSiteTable()
	for i := range int64(count) {
		at := sites.intern(blocked, []string{"balance_dirty_pages", fmt.Sprint("caller", i)}, "")
		stalls.addStall(fmt.Sprint("thread", i), []span{{period{i * ms, (i + 2) * ms}, at}})
	}
	var e Explanation
	stalls.fill(&e)
	if len(sites.byID) > maxSites+1 || len(e.Totals) > maxOperations+1 {
		t.Errorf("got %d sites and %d totals", len(sites.byID), len(e.Totals))
	}
	var inProfile int64
	for _, sample := range e.Profile.Sample {
		if sample.Label["cause"][0] == string(DirtyThrottle) {
			inProfile += sample.Value[0]
		}
	}
	if err := e.Profile.CheckValid(); err != nil || inProfile != count*2*ms {
		t.Errorf("the profile has %d ns (%v), want %d", inProfile, err, count*2*ms)
	}
}

func TestTimeline_CountsAStallThatBeganBeforeATraceInAContainer(t *testing.T) {
	for _, until := range []int64{30 * ms, 100 * ms} {
		s := newScript()
		hung := &thread{tid: worker.id, name: worker.name, state: blocked, initialStack: []string{"filemap_fault"}}
		s.threads[provisionalID(hung.tid)] = hung
		if until < 100*ms {
			s.resume(until, until)
			s.leave(until+ms, idle)
		}
		s.endAllThreads(100 * ms)
		want := map[string]int64{"worker/" + string(FaultRead) + "/": until}
		if diff := cmp.Diff(want, lostTimes(s.tally)); diff != "" {
			t.Error(diff)
		}
	}
}
