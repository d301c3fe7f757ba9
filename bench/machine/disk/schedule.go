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
	model                   result.DiskModel
	requestsFree, bytesFree time.Duration // when each queue is empty
	nextOffset              int64         // where the previous request ended
}

// add returns the time at which a request that arrives now is complete, and what it uses. Requests
// complete in the order of their arrival.
func (s *schedule) add(now time.Duration, offset, bytes int64) (done time.Duration, used result.DiskUsage) {
	requests := (bytes + result.RequestBytes - 1) / result.RequestBytes
	var requestsTime time.Duration
	if s.model.IOPS > 0 {
		requestsTime = seconds(float64(requests) / s.model.IOPS)
	}
	bytesTime := seconds(float64(bytes) / s.model.BytesPerSecond)
	if offset != s.nextOffset {
		bytesTime += s.model.Seek
	}
	s.nextOffset = offset + bytes

	requestsTurn, bytesTurn := max(now, s.requestsFree), max(now, s.bytesFree)
	s.requestsFree, s.bytesFree = requestsTurn+requestsTime, bytesTurn+bytesTime
	turn := max(requestsTurn, bytesTurn)
	free := max(s.requestsFree, s.bytesFree)
	done = max(turn+s.model.Latency, free)
	return done, result.DiskUsage{Requests: requests, Bytes: bytes, Occupied: free - turn, Modelled: done - now}
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
