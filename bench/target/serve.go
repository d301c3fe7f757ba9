package target

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/internal/calltrace"
)

// A Store handles the requests that Serve receives.
type Store interface {
	// Worker returns the function with which one goroutine handles its requests, so that the
	// function can own buffers. The request is valid only during the call. The reply has its op,
	// queue and ID set, and an empty payload to append to. If the function returns an error, the
	// reply is a failure.
	Worker() func(request, reply *Frame) error
	// Close is called once, after the last request has been handled.
	Close() error
}

// Serve runs a store: it reads requests from in, and writes replies and events to out. The first
// request holds the Setup, with which Serve calls open. Worker goroutines handle the later
// requests, and Serve times each of them. When the input ends, Serve closes the store.
func Serve(in io.Reader, out io.Writer, open func(Setup, *Events) (Store, Opened, error)) error {
	if err := calltrace.Offer(); err != nil { // lets "loadgen explain" trace this process
		return err
	}
	requests := bufio.NewReaderSize(nonBlockingReader(in), 256<<10)
	events := newEvents(out)
	defer events.close()
	first, err := readRequest(requests)
	if err != nil {
		return fmt.Errorf("read the first request: %w", err)
	}
	var setup Setup
	var store Store
	handleOpen := func(request, reply *Frame) error {
		err := json.Unmarshal(request.Payload, &setup)
		if err != nil || request.Op != OpOpen {
			return fmt.Errorf("%w: the first request must be open, with a JSON object", ErrProtocol)
		}
		var opened Opened
		store, opened, err = open(setup, events)
		if err != nil {
			return err
		}
		reply.Payload, err = json.Marshal(opened)
		return err
	}
	err = events.handleAndReply(&first.Frame, new(Frame), handleOpen)
	if err != nil {
		return err
	}
	err = serveRequests(requests, setup, store, events)
	return errors.Join(err, store.Close())
}

// nonBlockingReader returns a non-blocking duplicate of in if in is standard input and a pipe.
// Otherwise it returns in.
//
// This lowers the latency of requests. While a non-blocking read waits in Go's poller, its thread
// can run the worker that got the previous request. A blocking read would occupy the thread, and
// the worker would have to wait for another one to wake up.
func nonBlockingReader(in io.Reader) io.Reader {
	file, ok := in.(*os.File)
	if !ok || file != os.Stdin {
		return in
	}
	info, err := file.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return in
	}
	fd, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return in
	}
	_ = unix.SetNonblock(fd, true) // otherwise the reads block, which is only slower
	return os.NewFile(uintptr(fd), file.Name())
}

// maxQueued is the capacity of each queue of requests. It exceeds the number that the generator has
// in flight, so that a slow kind of request never blocks the input.
const maxQueued = 1 << 15

// serveRequests reads requests until the input ends, and then waits for all of them to be handled.
// Puts, gets of recent messages and all other requests have separate pools of workers, so that a
// slow kind does not delay the others.
func serveRequests(in *bufio.Reader, setup Setup, store Store, events *Events) error {
	var workers sync.WaitGroup
	puts := startWorkers(setup.PutWorkers, store, events, &workers)
	recentGets := startWorkers(setup.TailWorkers, store, events, &workers)
	otherRequests := startWorkers(setup.OldWorkers, store, events, &workers)
	defer func() {
		close(puts)
		close(recentGets)
		close(otherRequests)
		workers.Wait()
	}()
	for {
		r, err := readRequest(in)
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return fmt.Errorf("read a request: %w", err)
		case r.Op == OpPut:
			puts <- r
		case r.Op == OpGet && r.Flags&Old == 0:
			recentGets <- r
		default:
			otherRequests <- r
		}
	}
}

// startWorkers starts count workers, but at least one, and returns their queue of requests. The
// workers exit when the queue is closed.
func startWorkers(count int, store Store, events *Events, workers *sync.WaitGroup) chan<- *request {
	queue := make(chan *request, maxQueued)
	for range max(count, 1) {
		handle := store.Worker()
		workers.Go(func() {
			var reply Frame
			for r := range queue {
				_ = events.handleAndReply(&r.Frame, &reply, handle) // the reply has the error
				requestPool.Put(r)
			}
		})
	}
	return queue
}

// A request is a frame together with the memory that its payload points into.
type request struct {
	Frame
	encoded []byte
}

var requestPool = sync.Pool{New: func() any { return new(request) }}

// readRequest returns the next request, or io.EOF if the input ends before it.
func readRequest(in *bufio.Reader) (*request, error) {
	header, err := in.Peek(HeaderBytes)
	if err == io.EOF && len(header) > 0 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}
	r := requestPool.Get().(*request)
	size, err := r.Decode(header) // only to learn the size of the whole frame
	if err != nil {
		return nil, err
	}
	if cap(r.encoded) < size {
		r.encoded = make([]byte, size)
	}
	if _, err := io.ReadFull(in, r.encoded[:size]); err != nil { // includes the peeked header
		return nil, err
	}
	_, err = r.Decode(r.encoded[:size])
	return r, err
}

// Events sends a store's events. Its methods are safe for concurrent use and never wait for the
// pipe: frames collect in memory while a write is in progress.
type Events struct {
	origin     time.Time // of Frame.TimeNs
	wakeWriter chan struct{}
	writerDone chan struct{} // closed after the last write
	marks      marks

	mu            sync.Mutex
	pendingFrames []byte // guarded by mu
	closed        bool   // guarded by mu
}

// newEvents returns an Events, and starts the goroutine that writes its pending frames to out.
func newEvents(out io.Writer) *Events {
	e := &Events{origin: time.Now(), wakeWriter: make(chan struct{}, 1), writerDone: make(chan struct{})}
	e.marks.queues = make(map[uint32]*markedQueue)
	go func() {
		defer close(e.writerDone)
		var frames []byte
		for range e.wakeWriter {
			e.mu.Lock()
			frames, e.pendingFrames = e.pendingFrames, frames[:0] // swap the two buffers
			e.mu.Unlock()
			_, _ = out.Write(frames) // if the generator has exited, the input ends too
		}
	}()
	return e
}

// Arrived reports that the messages of a queue below the offset end can be read.
func (e *Events) Arrived(queue uint32, end int64) {
	now := e.elapsedNs()
	e.send(&Frame{Op: OpArrived, Queue: queue, Offset: end, TimeNs: now})
	if calltrace.Enabled() {
		e.marks.markDispatch(queue, end, e.origin.Add(time.Duration(now)))
	}
}

// Destroyed reports that the disk space of a deleted log file is free. The file started at the log
// offset position. The deletion took the time work, not counting pauses and waits for readers.
func (e *Events) Destroyed(position int64, work time.Duration) {
	e.send(&Frame{Op: OpDestroyed, Position: position, ServiceNs: int64(work), TimeNs: e.elapsedNs()})
}

// elapsedNs returns the nanoseconds since e was created.
func (e *Events) elapsedNs() int64 { return int64(time.Since(e.origin)) }

// handleAndReply handles one request, sends the reply and returns the error of handle. It reuses
// the memory of the reply's payload.
func (e *Events) handleAndReply(request, reply *Frame, handle func(request, reply *Frame) error) error {
	*reply = Frame{Op: request.Op, Queue: request.Queue, ID: request.ID, Payload: reply.Payload[:0]}
	start := e.elapsedNs()
	err := handle(request, reply)
	reply.TimeNs = e.elapsedNs()
	reply.ServiceNs = reply.TimeNs - start
	if err != nil {
		reply.Flags = Failed
		reply.Payload = append(reply.Payload[:0], err.Error()...)
	}
	if errors.Is(err, ErrBusy) {
		reply.Flags |= Busy
	}
	if calltrace.Enabled() {
		e.marks.markCall(request, reply, e.origin.Add(time.Duration(start)))
	}
	e.send(reply)
	return err
}

// send queues a frame for the writing goroutine. After close, it discards the frame.
func (e *Events) send(f *Frame) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	// Only the first pending frame wakes the writer. This cannot block: the channel has room for
	// one signal, and the writer receives it before it empties e.pendingFrames.
	if len(e.pendingFrames) == 0 {
		e.wakeWriter <- struct{}{}
	}
	e.pendingFrames = f.Append(e.pendingFrames)
}

// close writes the pending frames, and discards later ones.
func (e *Events) close() {
	e.mu.Lock()
	e.closed = true
	close(e.wakeWriter)
	e.mu.Unlock()
	<-e.writerDone
}
