package disk

import (
	"testing"
	"time"
)

func TestScheduleFollowsTheModel(t *testing.T) {
	const (
		ms = time.Millisecond
		// A request takes 1 ms of the IOPS, and 100 KB take 1 ms of the rate.
		volume   = "iops=1000,rate=100MB/s,latency=3ms"
		hardDisk = "rate=100MB/s,latency=1ms,seek=8ms"
	)
	type request struct {
		arrival       time.Duration
		offset, bytes int64
		done          time.Duration
	}
	for _, test := range []struct {
		name, model string
		requests    []request
		counted     int64
		occupied    time.Duration
	}{
		{"latencies overlap at the limit on IOPS", volume,
			[]request{{0, 0, 1000, 3 * ms}, {0, 0, 1000, 4 * ms}, {0, 0, 1000, 5 * ms}}, 3, 3 * ms},
		{"an idle disk saves up nothing", volume,
			[]request{{0, 0, 1000, 3 * ms}, {50 * ms, 0, 1000, 53 * ms}, {50 * ms, 0, 1000, 54 * ms}}, 3, 3 * ms},
		{"large requests are limited by the rate", volume,
			[]request{{0, 0, 1e6, 10 * ms}, {0, 0, 1e6, 20 * ms}}, 8, 20 * ms},
		{"a request counts once per 256 KiB", "iops=10,rate=100MB/s,latency=1ms",
			[]request{{0, 0, 256 << 10, 100 * ms}, {0, 0, 256<<10 + 1, 300 * ms}}, 3, 300 * ms},
		{"a small request uses the IOPS that a large one left", volume,
			[]request{{0, 0, 1e6, 10 * ms}, {0, 0, 50e3, 13 * ms}, {0, 0, 50e3, 13*ms + ms/2}}, 6, 11 * ms},
		{"only a request that does not follow the previous one seeks", hardDisk,
			[]request{{0, 5e5, 1e5, 9 * ms}, {0, 6e5, 1e5, 10 * ms}, {0, 6e5, 1e5, 19 * ms}}, 3, 19 * ms},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := schedule{model: parse(t, test.model)}
			var counted int64
			var occupied time.Duration
			for i, r := range test.requests {
				done, used := s.add(r.arrival, r.offset, r.bytes)
				if done != r.done || used.ModelledTime != r.done-r.arrival || used.Bytes != r.bytes {
					t.Errorf("request %d: done at %v with %+v, want %v", i, done, used, r.done)
				}
				counted, occupied = counted+used.Requests, occupied+used.Occupied
			}
			if counted != test.counted || occupied != test.occupied {
				t.Errorf("got %d requests in %v, want %d in %v", counted, occupied, test.counted, test.occupied)
			}
		})
	}
}
