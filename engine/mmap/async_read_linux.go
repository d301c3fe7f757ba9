package mmap

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// An aioContext is a kernel context for asynchronous I/O (io_setup) and the arguments of its calls.
// It has two advantages over pread:
//
//   - The reader waits in Go's network poller. A goroutine in a short system call keeps its P, and
//     Go polls the network only every 10 ms while all Ps are taken, so a few readers that call
//     pread in a loop would delay every request that arrives on a socket.
//   - Reads that are submitted together share one notification of the device and few interrupts, so
//     each takes a fraction of the CPU time.
type aioContext struct {
	id       uintptr
	signal   *os.File // an eventfd that announces completed reads
	signals  syscall.RawConn
	signalFD uint32
	requests [ConcurrentReads]aioRequest
	pointers [ConcurrentReads]*aioRequest
	events   [ConcurrentReads]aioEvent
	vectors  []unix.Iovec // of all requests
}

// An aioRequest is the kernel's struct iocb.
type aioRequest struct {
	data                   uint64
	_                      [2]uint32 // key and flags of the read
	operation, _           uint16
	fd                     uint32
	vectors, count, offset uint64
	_                      uint64
	flags, signalFD        uint32
}

// An aioEvent is the kernel's struct io_event.
type aioEvent struct {
	data, _   uint64
	result, _ int64
}

const (
	aioReadVectors = 7 // the operation IOCB_CMD_PREADV
	aioNotify      = 1 // the flag IOCB_FLAG_RESFD, which signals completion on an eventfd
)

// idleContexts holds the contexts that are not in use. They are kept until the process ends,
// because destroying one takes tens of milliseconds.
var idleContexts struct {
	sync.Mutex
	all      []*aioContext
	failedAt time.Time // when the system last refused a new context
}

// takeContext returns an idle or new context, or nil if the system provides none. After a refusal,
// for example by a seccomp filter or at fs.aio-max-nr, it does not ask again for a minute.
func takeContext() *aioContext {
	idleContexts.Lock()
	defer idleContexts.Unlock()
	if n := len(idleContexts.all); n > 0 {
		c := idleContexts.all[n-1]
		idleContexts.all = idleContexts.all[:n-1]
		return c
	}
	if time.Since(idleContexts.failedAt) < time.Minute {
		return nil
	}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return nil
	}
	c := &aioContext{signalFD: uint32(fd), signal: os.NewFile(uintptr(fd), "eventfd")}
	if err := c.setUp(); err != nil {
		_ = c.signal.Close() // nothing was written
		idleContexts.failedAt = time.Now()
		return nil
	}
	return c
}

// setUp creates the kernel's context for c, which already has its eventfd.
func (c *aioContext) setUp() (err error) {
	c.signals, err = c.signal.SyscallConn()
	if err != nil {
		return err
	}
	_, _, errno := unix.Syscall(unix.SYS_IO_SETUP, ConcurrentReads, uintptr(unsafe.Pointer(&c.id)), 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// readConcurrently performs at most ConcurrentReads reads and returns the number of bytes that each
// has read. That number is 0 or less for a read that failed or could not be submitted.
func readConcurrently(fd int, reads []Read) (got [ConcurrentReads]int) {
	c := takeContext()
	if c == nil {
		return got
	}
	var buffers runtime.Pinner
	defer buffers.Unpin()
	c.prepare(fd, reads, &buffers)
	n, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, c.id, uintptr(len(reads)), uintptr(unsafe.Pointer(&c.pointers)))
	if errno == 0 {
		completed := c.await(n)
		if !completed {
			_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, c.id, 0, 0) // waits until the buffers are unused
			_ = c.signal.Close()
			return got
		}
		for _, e := range c.events[:n] {
			got[e.data] = int(e.result)
		}
	}
	clear(c.vectors)
	idleContexts.Lock()
	defer idleContexts.Unlock()
	idleContexts.all = append(idleContexts.all, c)
	return got
}

// prepare fills in one request for each read, and pins the buffers that the kernel will write to.
func (c *aioContext) prepare(fd int, reads []Read, buffers *runtime.Pinner) {
	c.vectors = c.vectors[:0]
	for _, r := range reads {
		for _, p := range r.Buffers {
			v := unix.Iovec{Base: unsafe.SliceData(p)}
			v.SetLen(len(p))
			buffers.Pin(v.Base)
			c.vectors = append(c.vectors, v)
		}
	}
	vectors := c.vectors
	for i, r := range reads {
		c.requests[i] = aioRequest{
			data:      uint64(i),
			operation: aioReadVectors,
			fd:        uint32(fd),
			vectors:   uint64(uintptr(unsafe.Pointer(unsafe.SliceData(vectors)))),
			count:     uint64(len(r.Buffers)),
			offset:    uint64(r.Off),
			flags:     aioNotify,
			signalFD:  c.signalFD,
		}
		vectors = vectors[len(r.Buffers):]
		c.pointers[i] = &c.requests[i]
	}
}

// await stores the events of n submitted reads in c.events, and reports whether it succeeded. Go's
// poller is edge-triggered, so the eventfd's counter never has to be read.
func (c *aioContext) await(n uintptr) bool {
	var done uintptr
	err := c.signals.Read(func(uintptr) bool {
		var noWait unix.Timespec
		more, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, c.id, 0, n-done,
			uintptr(unsafe.Pointer(&c.events[done])), uintptr(unsafe.Pointer(&noWait)), 0)
		if errno == 0 {
			done += more
		}
		failed := errno != 0 && errno != unix.EINTR
		return done == n || failed
	})
	return err == nil && done == n
}
