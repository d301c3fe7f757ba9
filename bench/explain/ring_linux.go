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

	head, tail uint64 // copies, because the kernel writes to the cache line of the originals
	event      event  // at the tail, after peek
	size       uint64 // of its record
	wrapped    []byte // a copy of a record that crosses the end of data
}

// ringBytes returns the size of each CPU's buffer, which must be a power of two.
func ringBytes(cpus int) int {
	const (
		least    = 512 << 10
		most     = 8 << 20
		together = 64 << 20 // for all CPUs
	)
	size := most
	for size > least && size*cpus > together {
		size /= 2
	}
	return size
}

// mapRing makes one buffer for several events of a CPU.
func mapRing(descriptors []int, size int, points tracepoints) (*ring, error) {
	page := os.Getpagesize()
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

// full reports whether the kernel may have dropped events. It also makes new ones visible to peek.
func (r *ring) full() bool {
	const largestRecord = 4 << 10
	r.head = atomic.LoadUint64(&r.control.Data_head)
	return r.head-r.tail+largestRecord > uint64(len(r.data))
}

// discard drops all unread events, and returns their number.
func (r *ring) discard() (count uint64) {
	r.head = atomic.LoadUint64(&r.control.Data_head)
	for r.peek() {
		count += max(r.event.lost, 1)
		r.advance()
	}
	r.free()
	return count
}

// free lets the kernel overwrite the events that were read.
func (r *ring) free() { atomic.StoreUint64(&r.control.Data_tail, r.tail) }

func (r *ring) advance() { r.tail += r.size }

// peek decodes the next event, if there is one. An event without a time keeps that of the last.
func (r *ring) peek() bool {
	if r.tail == r.head {
		return false
	}
	record := r.data[r.tail%uint64(len(r.data)):]
	r.size = uint64(native.Uint16(record[sizeAt:]))
	if missing := int(r.size) - len(record); missing > 0 {
		r.wrapped = append(r.wrapped[:0], record...)
		r.wrapped = append(r.wrapped, r.data[:missing]...)
		record = r.wrapped
	}
	r.event.lost = 0
	switch native.Uint32(record) {
	case unix.PERF_RECORD_SAMPLE:
		r.decodeSample(record[:r.size])
	case unix.PERF_RECORD_LOST:
		r.event.kind = eventsLost
		r.event.lost = native.Uint64(record[lostCountAt:])
	default:
		r.event.kind = clockThrottled
	}
	return true
}

// decodeSample fills r.event from a record with the layout of sampleFields.
func (r *ring) decodeSample(record []byte) {
	e := &r.event
	e.pid = native.Uint32(record[pidAt:])
	e.tid = native.Uint32(record[tidAt:])
	e.at = int64(native.Uint64(record[timeAt:]))
	rest := record[chainAt:]
	e.chain = e.chain[:0]
	for range native.Uint64(record[chainLengthAt:]) {
		e.chain = append(e.chain, native.Uint64(rest))
		rest = rest[8:]
	}

	raw := rest[4:] // the tracepoint record, after its length
	id := int(native.Uint16(raw))
	p := &r.points
	switch id {
	case p.wakingID:
		e.kind = woken
		e.next.id = native.Uint32(raw[p.wokenPid:])
	case p.switchID:
		e.kind = switched
		e.prev = task{native.Uint32(raw[p.prevPid:]), taskName(raw[p.prevComm:])}
		e.next = task{native.Uint32(raw[p.nextPid:]), taskName(raw[p.nextComm:])}
		e.prevState = stateOf(native.Uint64(raw[p.prevState:]))
	default:
		e.kind = ticked
	}
}

// stateOf translates the kernel's bits. It returns unknown for a thread that has ended.
func stateOf(bits uint64) state {
	switch {
	case bits&taskSleeping == 0:
		return runnable
	case bits&taskBlocked != 0:
		return blocked
	case bits&taskStopped != 0:
		return signaled
	case bits&taskDead != 0:
		return unknown
	}
	return idle
}
