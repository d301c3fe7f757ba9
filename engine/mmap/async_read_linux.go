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
	id        uintptr
	eventFile *os.File // an eventfd that announces completed reads
	eventConn syscall.RawConn
	eventFD   uint32
	requests  [ConcurrentReads]aioRequest
	pointers  [ConcurrentReads]*aioRequest
	events    [ConcurrentReads]aioEvent
	vectors   []unix.Iovec // of all requests
}

// An aioRequest is the kernel's struct iocb.
type aioRequest struct {
	data                   uint64
	_                      [2]uint32 // key and flags of the read
	operation, _           uint16
	fd                     uint32
	vectors, count, offset uint64
	_                      uint64
	flags, eventFD         uint32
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

// takeContext returns an idle AIO context or creates one. It returns nil if the creation fails.
// After io_setup has failed, for example because of a seccomp filter or fs.aio-max-nr, no context
// is created for a minute.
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
	c := &aioContext{eventFD: uint32(fd), eventFile: os.NewFile(uintptr(fd), "eventfd")}
	if err := c.setUp(); err != nil {
		_ = c.eventFile.Close() // nothing was written
		idleContexts.failedAt = time.Now()
		return nil
	}
	return c
}

// setUp creates the kernel's context for c, which already has its eventfd.
func (c *aioContext) setUp() (err error) {
	c.eventConn, err = c.eventFile.SyscallConn()
	if err != nil {
		return err
	}
	_, _, errno := unix.Syscall(unix.SYS_IO_SETUP, ConcurrentReads, uintptr(unsafe.Pointer(&c.id)), 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// readConcurrently submits the reads together with Linux asynchronous I/O, and waits for them.
// There must be at most ConcurrentReads. bytesRead[i] is the number of bytes read for reads[i]. It
// is 0 or negative if that read failed or could not be submitted, so that the caller can repeat it.
func readConcurrently(fd int, reads []Read) (bytesRead [ConcurrentReads]int) {
	c := takeContext()
	if c == nil { // asynchronous I/O is not available
		return bytesRead
	}
	var pinner runtime.Pinner
	defer pinner.Unpin()
	c.prepare(fd, reads, &pinner) // fills in c.pointers
	submitted, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT,
		c.id, uintptr(len(reads)), uintptr(unsafe.Pointer(&c.pointers)))
	if errno == 0 {
		completed := c.await(submitted) // fills in c.events
		if !completed {
			// reads may still be in flight, so the context cannot be reused
			_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, c.id, 0, 0) // waits until the buffers are unused
			_ = c.eventFile.Close()
			return bytesRead
		}
		for _, event := range c.events[:submitted] {
			bytesRead[event.data] = int(event.result) // data is the index of the read
		}
	}
	c.release()
	return bytesRead
}

// release returns c to the idle contexts.
func (c *aioContext) release() {
	clear(c.vectors) // an idle context must not keep the buffers alive
	idleContexts.Lock()
	defer idleContexts.Unlock()
	idleContexts.all = append(idleContexts.all, c)
}

// prepare builds the argument of io_submit in c.pointers: one vectored read request for each read.
// The requests share c.vectors, in which each has a consecutive run of iovecs, one per buffer. The
// buffers are pinned, because the kernel writes to them after io_submit has returned.
func (c *aioContext) prepare(fd int, reads []Read, pinner *runtime.Pinner) {
	c.vectors = c.vectors[:0]
	for _, read := range reads {
		for _, buffer := range read.Buffers {
			vector := unix.Iovec{Base: unsafe.SliceData(buffer)}
			vector.SetLen(len(buffer))
			pinner.Pin(vector.Base)
			c.vectors = append(c.vectors, vector)
		}
	}
	// Take the addresses of the vectors only now, because append may have moved them.
	remainingVectors := c.vectors
	for i, read := range reads {
		c.requests[i] = aioRequest{
			data:      uint64(i), // comes back in the completion event
			operation: aioReadVectors,
			fd:        uint32(fd),
			vectors:   uint64(uintptr(unsafe.Pointer(unsafe.SliceData(remainingVectors)))),
			count:     uint64(len(read.Buffers)),
			offset:    uint64(read.Off),
			flags:     aioNotify,
			eventFD:   c.eventFD,
		}
		remainingVectors = remainingVectors[len(read.Buffers):]
		c.pointers[i] = &c.requests[i]
	}
}

// await waits until n submitted reads have completed, and stores their events in c.events. It
// returns false if the wait fails.
func (c *aioContext) await(n uintptr) bool {
	var eventCount uintptr
	// The kernel signals c's eventfd when a read completes. eventConn.Read runs the callback once,
	// and again after each signal, until it returns true. Meanwhile it waits in Go's poller.
	// The poller is edge-triggered, so the eventfd's counter never has to be read.
	err := c.eventConn.Read(func(uintptr) (done bool) {
		// Collect the events that are ready, without blocking.
		var noWait unix.Timespec
		newEvents, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, c.id, 0, n-eventCount,
			uintptr(unsafe.Pointer(&c.events[eventCount])), uintptr(unsafe.Pointer(&noWait)), 0)
		if errno == 0 {
			eventCount += newEvents
		}
		failed := errno != 0 && errno != unix.EINTR
		return eventCount == n || failed
	})
	return err == nil && eventCount == n
}
