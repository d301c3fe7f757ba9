package disk

import (
	"time"

	"commitlab/bench/result"
)

// A schedule decides when the requests to a disk are complete. Its times count from any fixed
// moment.
//
// The limits on requests and on bytes are two queues that every request passes through side by
// side, so that small requests can use the IOPS that large ones leave. The latency starts with a
// request's turn and does not hold up the next one. An idle disk saves up no capacity.
type schedule struct {
	model                       result.DiskModel
	iopsFreeAt, bandwidthFreeAt time.Duration // when each queue is empty
	nextOffset                  int64         // where the previous request ended
}

// add schedules a request that arrives now, and returns its completion time and its disk usage.
// Requests complete in the order of their arrival.
//
// The IOPS limit and the bandwidth limit are each modelled as a queue. A request enters both at
// once, and occupies each for some time. Between calls, s remembers when each queue becomes free.
func (s *schedule) add(now time.Duration, offset, bytes int64) (done time.Duration, used result.DiskUsage) {
	// For the IOPS limit, a request larger than MaxRequestBytes counts as several.
	requests := (bytes + result.MaxRequestBytes - 1) / result.MaxRequestBytes
	var iopsTime time.Duration
	if s.model.IOPS > 0 { // 0 means no limit
		iopsTime = seconds(float64(requests) / s.model.IOPS)
	}
	transferTime := seconds(float64(bytes) / s.model.BytesPerSecond)
	if offset != s.nextOffset { // not sequential after the previous request
		transferTime += s.model.Seek
	}
	s.nextOffset = offset + bytes

	iopsStart := max(now, s.iopsFreeAt)
	s.iopsFreeAt = iopsStart + iopsTime
	transferStart := max(now, s.bandwidthFreeAt)
	s.bandwidthFreeAt = transferStart + transferTime

	// The latency starts when the request is at the front of both queues. The request is complete
	// when the latency has passed and it has left both queues.
	start := max(iopsStart, transferStart)
	freeAt := max(s.iopsFreeAt, s.bandwidthFreeAt)
	done = max(start+s.model.Latency, freeAt)
	return done, result.DiskUsage{Requests: requests, Bytes: bytes, Occupied: freeAt - start, ModelledTime: done - now}
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
