package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"commitlab/bench/result"
)

// The descriptors that the emulator inherits. The next one is the lock of the device.
const (
	connectionFD = 3
	sharedFD     = 4
)

// Serve is the main function of the helper process, which Mount starts. It returns when standard
// input ends. If the parent died without closing the disk, Serve removes the device.
func Serve() error {
	// If a signal goes to all processes, the parent still needs the disk to shut down.
	signal.Ignore(unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
	s, err := mapShared(sharedFD)
	if err != nil {
		return err
	}
	if m := s.model(); m.Emulated() {
		err = emulate(s)
		// Clean up, even after an error. Close the FUSE connection first, so that further I/O fails.
		// Otherwise removing the device could wait forever for an answer from this process.
		unix.Close(connectionFD)
	}
	_, _ = io.Copy(io.Discard, os.Stdin) // wait until the parent closes the disk or dies
	if !s.parentRemovesDevice.Load() {
		err = errors.Join(err, s.device.remove())
	}
	return err
}

// An emulator serves the disk's file from one thread, which sleeps until a request arrives or an
// answer is due.
//
// Note: go-fuse's server would block a goroutine for each request, and Go's timers fire up to a
// millisecond late in an idle process.
type emulator struct {
	shared       *shared
	data         []byte
	schedule     schedule
	start        time.Time // of the schedule's times
	pending      []answer  // in the order of their due times
	spareBuffers [][]byte  // buffers for requests
}

// An answer is the reply to a read or a write that is not complete yet.
type answer struct {
	requestID uint64
	body      []byte
	due       time.Duration
	used      result.DiskUsage
	write     write // unless it has been applied
}

// A write is data that is still in the buffer of its request.
//
// It is applied only when its answer is the next one. The page faults of a burst of writes would
// otherwise take a CPU from the store for milliseconds, which a real disk does not do.
type write struct {
	offset          uint64
	payload, buffer []byte
}

// applyWrite copies a write to the disk's data, and recycles its buffer. It does nothing if w is
// empty or has been applied already.
func (e *emulator) applyWrite(w *write) {
	if w.buffer != nil {
		copy(e.data[w.offset:], w.payload)
		e.spareBuffers = append(e.spareBuffers, w.buffer)
		*w = write{}
	}
}

// emulate allocates the disk's data, tunes its thread for precise timing, and answers requests
// until standard input or the FUSE connection ends.
func emulate(s *shared) error {
	const flags = unix.MAP_PRIVATE | unix.MAP_ANON | unix.MAP_NORESERVE
	data, err := unix.Mmap(-1, 0, int(s.capacityBytes), unix.PROT_READ|unix.PROT_WRITE, flags)
	if err != nil {
		return fmt.Errorf("map %d bytes for the disk's data: %w", s.capacityBytes, err)
	}
	if err := unix.SetNonblock(connectionFD, true); err != nil {
		return fmt.Errorf("use the FUSE connection: %w", err)
	}
	// Try to avoid huge pages. In a virtual machine, the first write to one took about 5 ms, which
	// would delay an answer.
	_ = unix.Madvise(data, unix.MADV_NOHUGEPAGE)
	lockAndTuneThread()

	e := emulator{shared: s, data: data, schedule: schedule{model: s.model()}, start: time.Now()}
	err = e.run()
	// Losing the FUSE connection is normal during Disk.Close, which turns throttling off first.
	connectionLost := errors.Is(err, unix.ENODEV) || errors.Is(err, unix.ECONNABORTED)
	if connectionLost && !s.throttled.Load() {
		return nil
	}
	return err
}

// lockAndTuneThread binds the calling goroutine to its thread, and tunes that thread for serving a
// disk. The settings are optional, so errors are ignored.
func lockAndTuneThread() {
	runtime.LockOSThread()
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0) // 1 ns
	// Avoid a deadlock: when this thread needs memory, it must not wait for I/O to its own disk.
	_ = unix.Prctl(unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0)
	// Name the thread for the traces of loadgen explain.
	_ = os.WriteFile("/proc/thread-self/comm", []byte("disk-emulator"), 0)
}

// run alternates between sending the answers that are due and waiting for a request, until standard
// input ends. It also publishes the emulator's CPU time.
func (e *emulator) run() error {
	events := []unix.PollFd{{Fd: connectionFD, Events: unix.POLLIN}, {Fd: int32(unix.Stdin), Events: unix.POLLIN}}
	connection, stdin := &events[0], &events[1]
	for {
		timeout, err := e.sendDueAnswers()
		if err != nil {
			return err
		}
		var cpu unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &cpu) // the clock is valid
		e.shared.cpu.Store(cpu.Nano())

		_, err = unix.Ppoll(events, timeout, nil)
		switch {
		case err == unix.EINTR: // poll again
		case err != nil:
			return fmt.Errorf("wait for a FUSE request: %w", err)
		case stdin.Revents != 0: // the parent writes nothing, so the input has ended
			return nil
		case connection.Revents != 0:
			if err := e.receive(); err != nil {
				return err
			}
		}
	}
}

// sendDueAnswers answers the pending reads and writes whose modelled completion time has come.
// While the disk model is off (not throttled), it answers all of them. It returns the time until
// the next answer is due, or nil if none is pending.
func (e *emulator) sendDueAnswers() (untilNext *unix.Timespec, err error) {
	for ; len(e.pending) > 0; e.pending = e.pending[1:] {
		// If the next request is a write, copy its data now, so that its answer can leave on time.
		e.applyWrite(&e.pending[0].write)
		a := e.pending[0]
		if e.shared.throttled.Load() {
			untilDue := a.due - time.Since(e.start)
			if untilDue > 0 {
				return new(unix.NsecToTimespec(int64(untilDue))), nil
			}
			a.used.ExtraDelay = -untilDue
			e.shared.addUsage(a.used)
		}
		if err := reply(a.requestID, noError, a.body); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// receive reads one FUSE request. It schedules the answer to a read or a write, and answers other
// requests at once.
func (e *emulator) receive() error {
	now := time.Since(e.start)
	if len(e.spareBuffers) == 0 {
		const headerRoomBytes = 4096 // for the FUSE headers before the data of a write
		e.spareBuffers = append(e.spareBuffers, make([]byte, result.MaxRequestBytes+headerRoomBytes))
	}
	// Borrow the last spare buffer. Only a write removes it from the list, to keep its payload.
	buffer := e.spareBuffers[len(e.spareBuffers)-1]
	n, err := unix.Read(connectionFD, buffer)
	if err == unix.EAGAIN || err == unix.EINTR { // the request was withdrawn
		return nil
	} else if err != nil {
		return fmt.Errorf("read a FUSE request: %w", err)
	}
	request := buffer[:n]
	header, _ := decode[fuse.InHeader](request)
	// The loop device has the size of the file, so reads and writes stay within the data.
	switch header.Opcode {
	case opRead:
		in, _ := decode[fuse.ReadIn](request)
		a := answer{requestID: header.Unique, body: e.data[in.Offset:][:in.Size]}
		return e.scheduleAnswer(a, now, in.Offset, in.Size)
	case opWrite:
		in, payload := decode[fuse.WriteIn](request)
		e.spareBuffers = e.spareBuffers[:len(e.spareBuffers)-1] // the write keeps the buffer
		a := answer{requestID: header.Unique, body: encode(&fuse.WriteOut{Size: in.Size})}
		a.write = write{offset: in.Offset, payload: payload, buffer: buffer}
		return e.scheduleAnswer(a, now, in.Offset, in.Size)
	case opInit:
		return reply(header.Unique, noError, encode(&initOut))
	case opGetattr:
		attr := fuse.Attr{Ino: fuse.FUSE_ROOT_ID, Mode: unix.S_IFREG | 0o600, Nlink: 1, Size: uint64(len(e.data))}
		return reply(header.Unique, noError, encode(&fuse.AttrOut{Attr: attr}))
	case opOpen:
		const flags = fuse.FOPEN_DIRECT_IO | fuse.FOPEN_PARALLEL_DIRECT_WRITES
		return reply(header.Unique, noError, encode(&fuse.OpenOut{OpenFlags: flags}))
	case opForget, opBatchForget, opInterrupt: // these have no answer
		return nil
	default:
		return reply(header.Unique, unix.ENOSYS, nil)
	}
}

// scheduleAnswer queues the answer to a read or a write until the time that the disk model
// computes. If throttling is off, it answers at once.
func (e *emulator) scheduleAnswer(a answer, arrival time.Duration, offset uint64, bytes uint32) error {
	if !e.shared.throttled.Load() {
		e.applyWrite(&a.write)
		return reply(a.requestID, noError, a.body)
	}
	a.due, a.used = e.schedule.add(arrival, int64(offset), int64(bytes))
	e.pending = append(e.pending, a)
	return nil
}
