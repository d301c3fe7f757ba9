package measure

import (
	"bytes"
	"fmt"
	"strconv"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"commitlab/bench/pace"
)

// thread reads a Linux thread's CPU time, context switches, page faults and run queue wait time. It
// uses the thread's CPU clock, getrusage(RUSAGE_THREAD) and /proc/PID/task/TID/schedstat. Without
// CONFIG_SCHED_INFO, that file is missing or contains zeros.
//
// A worker can move to another thread while it waits, so all workers share the open schedstat
// files.
type thread struct {
	files *schedstats
	fills bool // false once the kernel is known not to report run queue waits
}

// schedstats caches the open schedstat file of each thread, keyed by thread ID.
type schedstats struct {
	mu    sync.Mutex
	users int
	fd    map[int]int
}

// newThreads returns a function that creates a threadSource for one worker. That function returns
// nil if the kernel has no per-thread accounting.
func newThreads() func() threadSource {
	files := &schedstats{fd: make(map[int]int)}
	return func() threadSource {
		var now unix.Timespec
		var use unix.Rusage
		if unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now) != nil || unix.Getrusage(unix.RUSAGE_THREAD, &use) != nil {
			return nil
		}
		files.mu.Lock()
		defer files.mu.Unlock()
		files.users++
		return &thread{files: files, fills: true}
	}
}

// of returns the descriptor of a thread's schedstat file, and opens the file if necessary.
func (s *schedstats) of(tid int) (fd int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fd, ok := s.fd[tid]; ok {
		return fd, true
	}
	fd, err := unix.Open(fmt.Sprintf("/proc/self/task/%d/schedstat", tid), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, false
	}
	s.fd[tid] = fd
	return fd, true
}

// drop closes the schedstat file of a thread that has exited, because a new thread may reuse its
// ID.
func (s *schedstats) drop(tid int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fd, ok := s.fd[tid]; ok {
		_ = unix.Close(fd) // the file was only read
		delete(s.fd, tid)
	}
}

// read returns a snapshot of the calling thread's kernel counters. It uses raw system calls, which
// bypass the Go scheduler and are safe here because none of them blocks. It takes about 0.35 µs,
// plus about 1 µs if it has to read the schedstat file.
func (t *thread) read(clock *pace.Clock, before reading) reading {
	var r reading
	for range 3 { // retry if the thread was preempted between reading the two clocks
		r.at = clock.Now()
		var now unix.Timespec
		unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_THREAD_CPUTIME_ID, uintptr(unsafe.Pointer(&now)), 0)
		r.cpu = time.Duration(now.Nano())
		if clock.Now()-r.at < readingError {
			break
		}
	}
	var use unix.Rusage
	unix.RawSyscall(unix.SYS_GETRUSAGE, unix.RUSAGE_THREAD, uintptr(unsafe.Pointer(&use)), 0)
	r.voluntary, r.involuntary, r.minor, r.major = use.Nvcsw, use.Nivcsw, use.Minflt, use.Majflt
	if !t.fills {
		return r
	}
	if before.hasDelay && r.voluntary == before.voluntary && r.involuntary == before.involuntary {
		r.delay, r.hasDelay = before.delay, true
		return r
	}
	r.delay, r.hasDelay = t.runDelay()
	return r
}

// runDelay returns the total time that the calling thread has spent runnable but not running.
func (t *thread) runDelay() (time.Duration, bool) {
	tid := unix.Gettid()
	fd, ok := t.files.of(tid)
	if !ok {
		t.fills = false
		return 0, false
	}
	var text [64]byte
	n, _, errno := unix.RawSyscall6(unix.SYS_PREAD64, uintptr(fd), uintptr(unsafe.Pointer(&text)), uintptr(len(text)), 0, 0, 0)
	if errno != 0 || n == 0 {
		t.files.drop(tid)
		return 0, false
	}
	ran, rest, _ := bytes.Cut(text[:n], []byte(" "))
	delay, _, found := bytes.Cut(rest, []byte(" "))
	ns, err := strconv.ParseInt(string(delay), 10, 64)
	// The calling thread has obviously run, so a run time of zero means that the kernel does not
	// collect these statistics.
	if !found || err != nil || string(ran) == "0" {
		t.fills = false
		return 0, false
	}
	return time.Duration(ns), true
}

// close releases the shared schedstat files. The last user closes them.
func (t *thread) close() {
	t.files.mu.Lock()
	defer t.files.mu.Unlock()
	if t.files.users--; t.files.users > 0 {
		return
	}
	for tid, fd := range t.files.fd {
		_ = unix.Close(fd) // the file was only read
		delete(t.files.fd, tid)
	}
}
