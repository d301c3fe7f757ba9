package explain

import (
	"encoding/binary"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestJVMPauses_GetTheirCauseFromTheCounters(t *testing.T) {
	const end = 100 * ms
	type lost = map[Cause]int64
	slowSafepoint := jvmCounters{pausedNs: 50 * ms, reachingNs: 40 * ms, collectedNs: 9 * ms}
	fault := classify(blocked, []string{"filemap_fault", "handle_mm_fault"})
	quota := classify(throttled, nil)
	faultInCall := classify(blocked, []string{"filemap_fault", "handle_mm_fault", "do_syscall_64"})
	for name, c := range map[string]struct {
		counters   jvmCounters
		ofWorker   []span
		inProgress bool
		want       lost
	}{
		"a collection counts from the request": {
			counters: jvmCounters{pausedNs: 50 * ms, reachingNs: 100 * us, collectedNs: 49 * ms},
			want:     lost{GC: 50 * ms},
		},
		"a thread dump is no collection": {
			counters: jvmCounters{pausedNs: 50 * ms},
			want:     lost{VMOperation: 50 * ms},
		},
		"a heap dump is more than its collection": {
			counters: jvmCounters{pausedNs: 50 * ms, collectedNs: 5 * ms},
			want:     lost{VMOperation: 45 * ms, GC: 5 * ms},
		},
		"a concurrent collection proves nothing": {
			counters: jvmCounters{pausedNs: 50 * ms, collectedNs: 80 * ms, vagueCollector: true},
			want:     lost{JVMPause: 50 * ms},
		},
		"a newer JVM counts the way to the safepoint separately": {
			counters: jvmCounters{pausedNs: 10 * ms, reachingNs: 40 * ms, omitsReaching: true},
			want:     lost{Safepoint: 40 * ms, VMOperation: 10 * ms},
		},
		"a fault delays the safepoint": {
			counters: slowSafepoint, ofWorker: []span{{period{0, 90 * ms}, fault}},
			want: lost{SafepointFault: 40 * ms, GC: 10 * ms},
		},
		"a fault in a system call does not": {
			counters: slowSafepoint, ofWorker: []span{{period{0, 90 * ms}, faultInCall}},
			want: lost{Safepoint: 40 * ms, GC: 10 * ms},
		},
		"a fault that continues at the safepoint does not": {
			counters: slowSafepoint, ofWorker: []span{{period{0, 99 * ms}, fault}},
			want: lost{Safepoint: 40 * ms, GC: 10 * ms},
		},
		"time under a quota is omitted, in whatever order the threads report it": {
			counters: jvmCounters{pausedNs: 50 * ms},
			ofWorker: []span{
				{period{80 * ms, 95 * ms}, quota}, {period{40 * ms, 70 * ms}, quota}, {period{60 * ms, 75 * ms}, quota},
			},
			want: lost{VMOperation: 10 * ms},
		},
		"time before the trace is omitted": {
			counters: jvmCounters{pausedNs: 900 * ms, collectedNs: 800 * ms},
			want:     lost{GC: end},
		},
		"a safepoint is never reached": {
			counters: jvmCounters{requests: 1, omitsReaching: true}, inProgress: true,
			want: lost{Safepoint: 50 * ms},
		},
		"a collection outlasts the trace": {
			counters: jvmCounters{requests: 1, reachingNs: us, collecting: true}, inProgress: true,
			want: lost{GC: 50 * ms},
		},
	} {
		t.Run(name, func(t *testing.T) {
			file, err := os.Open(os.DevNull)
			if err != nil {
				t.Fatal(err)
			}
			j := &jvmPauses{tally: newTally(), file: file, latest: jvmReading{period{end - ms, end}, c.counters}}
			if !c.inProgress {
				j.pending = append(j.pending, j.latest)
			}
			for _, s := range c.ofWorker {
				j.add(&thread{name: worker.name}, s)
			}
			j.add(&thread{name: nameOf("VM Thread")}, span{period{50 * ms, end}, classify(running, nil)})
			j.finish(end)
			got := lost{}
			for key, total := range j.tally.totals {
				got[key.cause] = int64(total.Total)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// hsperfdata returns the file of a JVM whose counters all have the value n.
func hsperfdata(version string, n int64) []byte {
	data := append([]byte("\xca\xfe\xc0\xc0\x01\x02"), make([]byte, 26)...)
	binary.NativeEndian.PutUint32(data[24:], uint32(len(data)))
	add := func(name string, value any) {
		valueAt := uint32(20 + len(name) + 1)
		header := []uint32{valueAt + uint32(binary.Size(value)), 20, 0, 0, valueAt}
		for _, field := range []any{header, []byte(name + "\x00"), value} {
			data, _ = binary.Append(data, binary.NativeEndian, field) // all have a fixed size
		}
	}
	for _, name := range []string{
		"gc.collector.0.time", "gc.collector.1.time", "rt.safepoints", "rt.safepointTime", "rt.safepointSyncTime",
	} {
		add("sun."+name, n)
	}
	add("java.property.java.vm.specification.version", []byte(version+"\x00"))
	add("sun.os.hrt.frequency", int64(1e9))
	return data
}

func TestParseHsperfdata_AcceptsOnlyAWholeFile(t *testing.T) {
	for version, omits := range map[string]bool{"1.8": false, "11": false, "17": true} {
		data := hsperfdata(version, 7)
		want := jvmCounters{requests: 7, pausedNs: 7, reachingNs: 7, collectedNs: 14, omitsReaching: omits}
		if got, ok := parseHsperfdata(data); !ok || got != want {
			t.Errorf("Java %s: got %+v, %v, want %+v", version, got, ok, want)
		}
		for length := range data {
			if _, ok := parseHsperfdata(data[:length:length]); ok {
				t.Errorf("accepted %d of %d bytes", length, len(data))
			}
		}
	}
}

// Whatever a process writes to its file, its pauses fit into the trace.
func FuzzHsperfdata(f *testing.F) {
	f.Add(hsperfdata("1.8", 5*ms), hsperfdata("1.8", 20*ms))
	f.Add(hsperfdata("17", -1), hsperfdata("17", 0))
	f.Add(hsperfdata("17", forever), append(hsperfdata("", 1), make([]byte, 40)...))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		j := &jvmPauses{tally: newTally()}
		var now int64
		for _, data := range [][]byte{first, second, first} {
			now += 100 * ms
			if c, ok := parseHsperfdata(data); ok {
				j.count(c, now)
			}
		}
		if lost := int64(j.tally.lostByOperation()[Machine]); lost < 0 || lost > now {
			t.Errorf("got pauses of %d ns in a trace of %d ns", lost, now)
		}
	})
}
