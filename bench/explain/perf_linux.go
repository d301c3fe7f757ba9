package explain

import (
	"container/heap"
	"errors"
	"fmt"
	"os"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// These bits of a task's state appear in the tracepoint sched_switch since Linux 4.14.
const (
	taskBlocked  = 0x02
	taskStopped  = 0x0c
	taskDead     = 0x30
	taskSleeping = 0xff // any of the bits; a preempted task has none
)

const needPrivilege = "Run it as root, for example with sudo. Another user needs the capabilities CAP_PERFMON," +
	" CAP_SYSLOG and CAP_IPC_LOCK, and read access to /sys/kernel/tracing. A container must be privileged"

// perfEvents reads the events of all CPUs. Events for single threads would need a descriptor for
// each thread and CPU, and would miss who wakes a thread.
type perfEvents struct {
	rings       []*ring
	descriptors []int
	lost        uint64
}

// A subscription is one kind of event on each CPU.
type subscription struct {
	kind           uint32
	config, period uint64
	excludeBits    uint64 // PerfBitExclude flags, which omit stacks
	filter         string
}

// subscriptions returns the perf events to open: clock ticks, context switches and wake-ups.
//
// Context switches have three subscriptions, filtered by the state of the thread that leaves the
// CPU. A kernel stack takes microseconds to record, so it is recorded only for blocked threads.
// Most switches come from sleeping threads, which merely have no work.
func subscriptions(t tracepoints, userStacks bool) []subscription {
	const (
		noKernelStack = unix.PerfBitExcludeCallchainKernel
		noUserStack   = unix.PerfBitExcludeCallchainUser
	)
	var alwaysExcluded uint64
	if !userStacks {
		alwaysExcluded = noUserStack
	}
	tracepoint := func(id int, filter string, excludeBits uint64) subscription {
		return subscription{
			kind:        unix.PERF_TYPE_TRACEPOINT,
			config:      uint64(id),
			period:      1, // record every event
			excludeBits: excludeBits | alwaysExcluded,
			filter:      filter,
		}
	}
	// taskSleeping is the mask of all state bits, including taskBlocked.
	blockedFilter := fmt.Sprint("prev_state & ", taskBlocked)
	sleepingFilter := fmt.Sprint("prev_state & ", taskSleeping&^taskBlocked)
	// A preempted thread has no state bits, or only the preemption flag above them.
	preemptedFilter := fmt.Sprint("prev_state == 0 || prev_state > ", taskSleeping)
	return []subscription{
		{
			kind:        unix.PERF_TYPE_SOFTWARE,
			config:      unix.PERF_COUNT_SW_CPU_CLOCK,
			period:      tickPeriodNs,
			excludeBits: alwaysExcluded,
		},
		tracepoint(t.switchID, blockedFilter, 0),
		tracepoint(t.switchID, sleepingFilter, noKernelStack|noUserStack),
		tracepoint(t.switchID, preemptedFilter, noKernelStack),
		tracepoint(t.wakingID, "", noKernelStack|noUserStack),
	}
}

// openPerfEvents starts to record clock ticks and scheduler events on all CPUs, with user-space
// stacks if userStacks is set. The error wraps ErrUnavailable, and tells the user what is needed.
func openPerfEvents(userStacks bool) (*perfEvents, error) {
	points, err := readTracepoints()
	if err != nil {
		if errors.Is(err, os.ErrPermission) || os.Geteuid() != 0 {
			return nil, fmt.Errorf("%w: no access to the kernel's tracepoints. %s", ErrUnavailable, needPrivilege)
		}
		return nil, fmt.Errorf("%w: read the scheduler's tracepoints: %w. They need Linux 4.14 or later, and"+
			" \"mount -t tracefs none /sys/kernel/tracing\"", ErrUnavailable, err)
	}
	p := new(perfEvents)
	if err := p.open(points, subscriptions(points, userStacks)); err != nil {
		p.close()
		if errors.Is(err, os.ErrPermission) {
			err = fmt.Errorf("%w. %s", err, needPrivilege)
		}
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return p, nil
}

// open subscribes to the events on each CPU, maps a buffer for each CPU, and enables the events.
func (p *perfEvents) open(points tracepoints, wanted []subscription) error {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return err
	}
	stat, err := proc.Stat() // lists the CPUs that are online, whatever this process may use
	if err != nil {
		return err
	}
	for cpu := range stat.CPU {
		firstOfCPU := len(p.descriptors)
		for _, s := range wanted {
			if err := p.subscribe(s, int(cpu)); err != nil {
				return fmt.Errorf("perf_event_open on CPU %d: %w", cpu, err)
			}
		}
		r, err := mapRing(p.descriptors[firstOfCPU:], ringBytes(len(stat.CPU)), points)
		if err != nil {
			return fmt.Errorf("map the buffer of CPU %d: %w", cpu, err)
		}
		r.event.cpu = len(p.rings) // an index, because the numbers of the online CPUs can have gaps
		p.rings = append(p.rings, r)
	}
	for _, fd := range p.descriptors {
		if err := unix.IoctlSetInt(fd, unix.PERF_EVENT_IOC_ENABLE, 0); err != nil {
			return fmt.Errorf("enable a perf event: %w", err)
		}
	}
	for _, r := range p.rings {
		r.discard() // incomplete, because not all events were enabled yet
	}
	return nil
}

// subscribe opens one event on one CPU, without enabling it. It adds the descriptor to
// p.descriptors, and sets the subscription's filter, if any.
func (p *perfEvents) subscribe(s subscription, cpu int) error {
	attr := unix.PerfEventAttr{
		Type:        s.kind,
		Config:      s.config,
		Sample:      s.period,
		Sample_type: sampleFields,
		Bits:        s.excludeBits | unix.PerfBitDisabled | unix.PerfBitUseClockID,
		Clockid:     unix.CLOCK_MONOTONIC,
	}
	attr.Size = uint32(unsafe.Sizeof(attr))
	const allProcesses, noGroup = -1, -1
	fd, err := unix.PerfEventOpen(&attr, allProcesses, cpu, noGroup, unix.PERF_FLAG_FD_CLOEXEC)
	if err != nil {
		return err
	}
	p.descriptors = append(p.descriptors, fd)
	if s.filter == "" {
		return nil
	}
	text := []byte(s.filter + "\x00") // a C string
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.PERF_EVENT_IOC_SET_FILTER,
		uintptr(unsafe.Pointer(&text[0])))
	if errno != 0 {
		return fmt.Errorf("set the filter %q: %w", s.filter, errno)
	}
	return nil
}

// read merges the events of all CPUs up to the time until, and adds them to timeline in order. If
// any buffer is full, all unread events are discarded instead.
func (p *perfEvents) read(until int64, timeline *timeline) {
	var ready byTime // the rings that have an event; ready[0] has the earliest
	for _, r := range p.rings {
		if r.full() {
			p.discardAll(timeline)
			return
		}
		if r.peek() {
			ready = append(ready, r)
		}
	}
	heap.Init(&ready)
	for len(ready) > 0 && ready[0].event.at <= until {
		r := ready[0]
		p.lost += r.event.lost // 0 unless the event reports a loss
		timeline.add(&r.event)
		r.advance()
		if r.peek() {
			heap.Fix(&ready, 0)
		} else {
			heap.Pop(&ready)
		}
	}
	for _, r := range p.rings {
		r.releaseRead()
	}
}

// discardAll drops the unread events of all CPUs, and tells timeline that events were lost. It is
// called when one CPU's buffer is full. Using only the other CPUs' events would make waits
// seem too long.
func (p *perfEvents) discardAll(timeline *timeline) {
	for _, r := range p.rings {
		p.lost += r.discard()
	}
	timeline.add(&event{kind: eventsLost})
}

// close stops the events and frees their buffers. It ignores errors, which cannot affect the trace.
func (p *perfEvents) close() {
	for _, fd := range p.descriptors {
		_ = unix.IoctlSetInt(fd, unix.PERF_EVENT_IOC_DISABLE, 0) // at once, because closing takes a while
	}
	for _, r := range p.rings {
		_ = unix.Munmap(r.mapping)
	}
	for _, fd := range p.descriptors {
		_ = unix.Close(fd)
	}
}

// byTime is a heap of rings, ordered by their next events.
type byTime []*ring

func (h byTime) Len() int           { return len(h) }
func (h byTime) Less(i, j int) bool { return h[i].event.at < h[j].event.at }
func (h byTime) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *byTime) Push(r any)        { *h = append(*h, r.(*ring)) }

func (h *byTime) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
