package explain

import (
	"encoding/binary"
	"errors"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// sampleFields gives a sample this layout; see perf_event_open(2). A tick has no tracepoint record.
//
//	0      4      6      8     12    16     24  32
//	│ type │ misc │ size │ pid │ tid │ time │ n │ n addresses │ length (4) │ tracepoint record
const sampleFields = unix.PERF_SAMPLE_TID | unix.PERF_SAMPLE_TIME | unix.PERF_SAMPLE_CALLCHAIN | unix.PERF_SAMPLE_RAW

// Byte positions in a record.
const (
	sizeAt        = 6
	pidAt         = 8
	tidAt         = 12
	timeAt        = 16
	chainLengthAt = 24
	chainAt       = 32

	lostCountAt = 16 // in a record of the type PERF_RECORD_LOST
)

var native = binary.NativeEndian

// A ring is the buffer through which the kernel passes the events of one CPU.
type ring struct {
	mapping []byte
	control *unix.PerfEventMmapPage
	data    []byte
	points  tracepoints

	head, tail  uint64 // copies, because the kernel writes to the cache line of the originals
	event       event  // at the tail, after peek
	recordBytes uint64 // size of that event's record
	wrapped     []byte // a copy of a record that crosses the end of data
}

// ringBytes returns the size of each CPU's buffer, which must be a power of two. It is the largest
// size between minBytes and maxBytes that fits the budget, or else minBytes.
func ringBytes(cpus int) int {
	const (
		minBytes    = 512 << 10
		maxBytes    = 8 << 20
		budgetBytes = 64 << 20 // for all CPUs
	)
	size := maxBytes
	for size > minBytes && size*cpus > budgetBytes {
		size /= 2
	}
	return size
}

// mapRing maps a ring buffer for the first perf event in descriptors, and redirects the other
// events to that buffer. All events must belong to one CPU.
func mapRing(descriptors []int, size int, points tracepoints) (*ring, error) {
	page := os.Getpagesize() // one control page precedes the data
	mapping, err := unix.Mmap(descriptors[0], 0, page+size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	for _, fd := range descriptors[1:] {
		if err := unix.IoctlSetInt(fd, unix.PERF_EVENT_IOC_SET_OUTPUT, descriptors[0]); err != nil {
			return nil, errors.Join(err, unix.Munmap(mapping))
		}
	}
	control := (*unix.PerfEventMmapPage)(unsafe.Pointer(&mapping[0]))
	return &ring{mapping: mapping, control: control, data: mapping[page:], points: points}, nil
}

// full reports whether the buffer is so full that the kernel may have dropped events. It also
// reloads r.head, so that peek sees the events written since the last call.
func (r *ring) full() bool {
	const largestRecord = 4 << 10
	r.head = atomic.LoadUint64(&r.control.Data_head)
	unreadBytes := r.head - r.tail
	return unreadBytes+largestRecord > uint64(len(r.data))
}

// discard drops all unread events. It returns their number, including the events that the kernel
// reports as lost.
func (r *ring) discard() (count uint64) {
	r.head = atomic.LoadUint64(&r.control.Data_head)
	for r.peek() {
		count += max(r.event.lost, 1) // lost is 0 for an ordinary event
		r.advance()
	}
	r.releaseRead()
	return count
}

// releaseRead lets the kernel overwrite the events that were read.
func (r *ring) releaseRead() { atomic.StoreUint64(&r.control.Data_tail, r.tail) }

// advance consumes the record that peek has decoded.
func (r *ring) advance() { r.tail += r.recordBytes }

// peek decodes the next record into r.event without consuming it, and reports whether there was a
// record. Only samples have a timestamp; other records leave r.event.at unchanged.
func (r *ring) peek() bool {
	if r.tail == r.head {
		return false
	}
	record := r.data[r.tail%uint64(len(r.data)):]
	r.recordBytes = uint64(native.Uint16(record[sizeAt:]))
	if wrappedBytes := int(r.recordBytes) - len(record); wrappedBytes > 0 {
		// The record continues at the start of the buffer, so join its two parts.
		r.wrapped = append(r.wrapped[:0], record...)
		r.wrapped = append(r.wrapped, r.data[:wrappedBytes]...)
		record = r.wrapped
	}
	r.event.lost = 0
	switch recordType := native.Uint32(record); recordType {
	case unix.PERF_RECORD_SAMPLE:
		r.decodeSample(record[:r.recordBytes])
	case unix.PERF_RECORD_LOST:
		r.event.kind = eventsLost
		r.event.lost = native.Uint64(record[lostCountAt:])
	default: // only PERF_RECORD_THROTTLE and PERF_RECORD_UNTHROTTLE remain
		r.event.kind = clockThrottled
	}
	return true
}

// decodeSample fills r.event from a perf sample, which is a wake-up, a context switch or a clock
// tick. A sample has fixed fields, then the call chain, and then a length and the record of the
// tracepoint; see sampleFields.
func (r *ring) decodeSample(record []byte) {
	const addressBytes, lengthFieldBytes = 8, 4
	e := &r.event
	e.pid = native.Uint32(record[pidAt:])
	e.tid = native.Uint32(record[tidAt:])
	e.at = int64(native.Uint64(record[timeAt:]))
	rest := record[chainAt:]
	e.chain = e.chain[:0]
	for range native.Uint64(record[chainLengthAt:]) {
		e.chain = append(e.chain, native.Uint64(rest))
		rest = rest[addressBytes:]
	}

	raw := rest[lengthFieldBytes:] // the tracepoint record
	tracepointID := int(native.Uint16(raw))
	layout := &r.points // this kernel's tracepoint IDs, and the byte offsets of the fields in raw
	switch tracepointID {
	case layout.wakingID:
		e.kind = woken
		e.next.id = native.Uint32(raw[layout.wokenPid:])
	case layout.switchID:
		e.kind = switched
		e.prev = task{native.Uint32(raw[layout.prevPid:]), taskName(raw[layout.prevComm:])}
		e.next = task{native.Uint32(raw[layout.nextPid:]), taskName(raw[layout.nextComm:])}
		e.prevState = stateOf(native.Uint64(raw[layout.prevState:]))
	default: // a clock sample has only padding in place of a tracepoint record
		e.kind = ticked
	}
}

// stateOf converts the field prev_state of a context switch to a state. It returns unknown for a
// thread that has exited.
func stateOf(bits uint64) state {
	switch {
	case bits&taskSleeping == 0: // none of the state bits is set, so the thread was preempted
		return runnable
	case bits&taskBlocked != 0:
		return blocked
	case bits&taskStopped != 0:
		return signalStopped
	case bits&taskDead != 0:
		return unknown
	}
	return idle // in an interruptible sleep
}
