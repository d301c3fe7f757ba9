package explain

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// readInterval is the time between two readings of the kernel's buffers. Events stay there for at
// least as long, so that those of a slower CPU can still be put in order.
const readInterval = 10 * time.Millisecond

// Check returns an error that wraps [ErrUnavailable] if this user cannot trace on this machine.
func Check() error {
	// Try the two steps that need privileges, and discard their results.
	events, err := openPerfEvents(false)
	if err != nil {
		return err
	}
	events.close()
	_, err = newSymbols()
	return err
}

// A tracer feeds the kernel's events to a timeline, on a goroutine of its own.
type tracer struct {
	events       *perfEvents
	timeline     timeline
	tally        *tally
	jvm          *jvmPauses
	ioLimit      string
	unseen       []string
	wallStart    time.Time
	tracedPeriod period
	stopAt       chan int64
	done         chan struct{}
}

func newSymbols() (*symbols, error) {
	kernel, err := readKernelSymbols()
	if err != nil {
		return nil, fmt.Errorf("%w: %w. Stacks need root or CAP_SYSLOG, and a sysctl kernel.kptr_restrict of 0 or 1",
			ErrUnavailable, err)
	}
	return &symbols{kernel: kernel}, nil
}

// startTracer starts to trace the processes for which isTraced is true. It reads the Go symbols and
// the initial threads from the process main.
//
// A background goroutine calls emit for each span, which is a period that a thread spent in one
// state. If the hypervisor, a quota or a signal stopped the thread, the span is also added to stalls.
func startTracer(
	symbolTable *symbols, main procfs.Proc, isTraced func(pid uint32) bool, stalls *tally, emit func(*thread, span),
) (*tracer, error) {
	symbolTable.readGoSymbols(main)
	// In a virtual machine, the hypervisor is blamed if a CPU misses its timer ticks.
	cpuStopState := cpuFrozen
	if isVirtual() {
		cpuStopState = cpuStolen
	}
	userStacks := symbolTable.goFunctions != nil // only a Go program's addresses can be resolved
	cpuGroups, ioGroups := cgroupDirs(main, "cpu"), cgroupDirs(main, "blkio")
	events, err := openPerfEvents(userStacks)
	if err != nil {
		return nil, err
	}
	t := &tracer{events: events, tally: stalls, stopAt: make(chan int64), done: make(chan struct{})}
	t.jvm = newJVMPauses(openHsperfdata(main), stalls)
	t.ioLimit = ioLimit(ioGroups)
	if len(cpuGroups) == 0 {
		t.unseen = append(t.unseen, "The cgroup of the process is not visible, so a CPU quota looks like a wait for a CPU.")
	}
	t.timeline = timeline{
		symbols:      symbolTable,
		sites:        newSiteTable(),
		isTraced:     isTraced,
		cpuStopState: cpuStopState,
		threads:      existingThreads(main.PID),
		readThreads:  func() map[uint32]*thread { return existingThreads(main.PID) },
		quotas:       newQuotas(cpuGroups),
		emit: func(th *thread, s span) {
			if s.site.state == cpuStolen || s.site.state == throttled || s.site.state == signalStopped {
				stalls.addMachineStall(s)
			}
			t.jvm.add(th, s)
			emit(th, s)
		},
	}
	t.wallStart = time.Now()
	t.tracedPeriod.from = monotonicNanos()
	t.timeline.traceStart = t.tracedPeriod.from
	stalls.traceStart = t.tracedPeriod.from
	go t.run()
	return t, nil
}

// run feeds the kernel's events to the timeline periodically, until stop sends the end time.
func (t *tracer) run() {
	defer close(t.done)
	defer t.events.close()
	ticker := time.NewTicker(readInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			// Leave the newest events, because another CPU may still report earlier ones.
			t.read(monotonicNanos() - int64(readInterval))
		case end := <-t.stopAt:
			t.read(end)
			t.timeline.endAllThreads(end)
			t.jvm.finish(end)
			return
		}
	}
}

// read processes the events up to a time in the past. It first polls the counters that explain them.
func (t *tracer) read(until int64) {
	t.timeline.quotas.poll()
	t.jvm.poll()
	t.events.read(until, &t.timeline)
	t.jvm.countUntil(until)
}

// stop ends the trace now, and waits until the remaining events have been processed.
func (t *tracer) stop() {
	t.tracedPeriod.to = monotonicNanos()
	t.stopAt <- t.tracedPeriod.to
	<-t.done
}

// explanation returns the content of the tally. The tracer must have stopped.
func (t *tracer) explanation() *Explanation {
	e := &Explanation{Start: t.wallStart, Duration: time.Duration(t.tracedPeriod.length()), LostEvents: t.events.lost}
	t.tally.fill(e)
	e.QuotaCPUs = t.timeline.quotas.limitingCPUs()
	e.IOLimit, e.Unseen = t.ioLimit, t.unseen
	if len(t.timeline.quotas.releases) > 0 && len(t.tally.machinePeriods[Quota]) == 0 {
		e.Unseen = append(e.Unseen, "A CPU quota throttled the cgroup, but no single stop exceeded the threshold.")
	}
	e.JVM = t.jvm.isJVM || t.jvm.file != nil
	if t.jvm.isJVM && t.jvm.file == nil {
		e.Unseen = append(e.Unseen, "The JVM shares no counters, as with -XX:+PerfDisableSharedMem,"+
			" so its pauses are estimated from the activity of its threads.")
	}
	return e
}

func monotonicNanos() int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // this clock always exists
	return t.Nano()
}

// existingThreads reads the present states of a process's threads from /proc. A thread that already
// hangs produces no events, so the trace would otherwise miss it.
//
// The map's keys are the host's thread IDs, which the kernel's events use. A container does not see
// those IDs. There, the map has only the blocked and stopped threads, under provisional IDs.
func existingThreads(pid int) map[uint32]*thread {
	const hostNamespace = "pid:[4026531836]" // PROC_PID_INIT_INO
	threads := make(map[uint32]*thread)
	namespace, _ := os.Readlink("/proc/self/ns/pid") // if this fails, assume a container
	procThreads, _ := procfs.AllThreads(pid)         // none if the process has just ended
	for _, p := range procThreads {
		stat, err := p.Stat()
		if err != nil { // the thread has just ended
			continue
		}
		t := &thread{tid: uint32(p.PID), stateSince: monotonicNanos()}
		copy(t.name[:], stat.Comm)
		switch stat.State {
		case "D": // uninterruptible sleep
			t.state = blocked
			t.initialStack = kernelStack(p.PID)
		case "T", "t": // stopped by a signal or by a debugger
			t.state = signalStopped
		}
		if namespace == hostNamespace {
			threads[t.tid] = t
		} else if t.state != unknown { // blocked or stopped
			threads[provisionalID(t.tid)] = t
		}
	}
	return threads
}

// kernelStack returns the stack of a blocked thread, if this user may read it.
func kernelStack(tid int) (stack []string) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stack", tid)) // an error gives an empty stack
	for line := range strings.Lines(string(text)) {            // such as "[<0>] filemap_fault+0x5c/0x90"
		_, symbol, _ := strings.Cut(line, " ")
		symbol, _, _ = strings.Cut(symbol, "+")
		stack = append(stack, kernelName(symbol))
	}
	return stack
}

// isVirtual reports whether the machine is known to have a hypervisor. The evidence is stolen CPU
// time, or the x86 CPU flag "hypervisor".
func isVirtual() bool {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}
	if stat, err := proc.Stat(); err == nil && stat.CPUTotal.Steal > 0 {
		return true
	}
	info, _ := os.ReadFile("/proc/cpuinfo") // an unreadable file shows no flag
	return strings.Contains(string(info), " hypervisor")
}
