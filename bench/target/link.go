package target

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// A Link is a socket or a pair of pipes, with buffers for both directions. It is polled directly,
// so that one thread can drive a store with few wake-ups and without Go's coarse timers. It is not
// safe for concurrent use.
type Link struct {
	// Unsent holds the requests that Wait is to write. The owner only appends to it.
	Unsent []byte

	toStore, fromStore *os.File // may be the same socket
	writeFd, readFd    int
	writtenBytes       int // at the start of Unsent
	partialFrame       []byte
	readable           bool // according to the last Wait
}

// NewLink returns a link that owns the two files, which may be the same. If it fails, it closes
// them.
func NewLink(toStore, fromStore *os.File) (*Link, error) {
	l := &Link{
		toStore:      toStore,
		fromStore:    fromStore,
		writeFd:      int(toStore.Fd()),
		readFd:       int(fromStore.Fd()),
		partialFrame: make([]byte, 0, pipeBytes),
	}
	if err := errors.Join(unix.SetNonblock(l.writeFd, true), unix.SetNonblock(l.readFd, true)); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// Wait writes the unsent requests of each link without blocking. It then waits until a link is
// readable, a link with unsent requests is writable, or the timeout expires. Call Read on each link
// afterwards.
func Wait(timeout time.Duration, links ...*Link) error {
	// The read ends come first, so that pollFds[i] belongs to links[i].
	pollFds := make([]unix.PollFd, 0, 8)
	for _, l := range links {
		pollFds = append(pollFds, unix.PollFd{Fd: int32(l.readFd), Events: unix.POLLIN})
	}
	for _, l := range links {
		l.writeUnsent()
		if len(l.Unsent) > 0 {
			pollFds = append(pollFds, unix.PollFd{Fd: int32(l.writeFd), Events: unix.POLLOUT})
		}
	}
	if _, err := poll(pollFds, max(timeout, 0)); err != nil && err != unix.EINTR {
		return fmt.Errorf("wait for the store: %w", err)
	}
	for i, l := range links {
		l.readable = pollFds[i].Revents != 0
	}
	return nil
}

// writeUnsent writes as much of l.Unsent as possible without blocking. If the store has closed its
// input, the requests are dropped; the generator later finds that the store has exited or hangs.
func (l *Link) writeUnsent() {
	if len(l.Unsent) == 0 {
		return
	}
	n, err := unix.Write(l.writeFd, l.Unsent[l.writtenBytes:])
	l.writtenBytes += max(n, 0) // n is -1 after an error such as EAGAIN; the next Wait tries again
	if err == unix.EPIPE {
		l.writtenBytes = len(l.Unsent)
	}
	// Remove the written bytes only now and then, so that a backlog is not copied after each write.
	if l.writtenBytes > len(l.Unsent)/2 {
		l.Unsent = append(l.Unsent[:0], l.Unsent[l.writtenBytes:]...)
		l.writtenBytes = 0
	}
}

// Read reads the available bytes and passes them to handle, one frame at a time. It does nothing
// unless the last Wait found the link readable. It returns the error of handle, or io.EOF if the
// link was closed or reset.
//
// The function handle gets the unhandled bytes, b, and the time of the read. It must return the
// size of the first frame in b. If that frame is incomplete, or b is empty, it must return a size
// above len(b). Read then keeps b for its next call.
func (l *Link) Read(handle func(b []byte, at time.Time) (size int, err error)) error {
	if !l.readable {
		return nil
	}
	freeSpace := l.partialFrame[len(l.partialFrame):cap(l.partialFrame)]
	n, err := unix.Read(l.readFd, freeSpace)
	switch {
	case err == unix.EAGAIN || err == unix.EINTR: // nothing to read yet
		return nil
	case n == 0 || err == unix.ECONNRESET:
		return io.EOF
	case err != nil:
		return fmt.Errorf("read from the store: %w", err)
	}
	now := time.Now()
	unhandled := l.partialFrame[:len(l.partialFrame)+n]
	for {
		size, err := handle(unhandled, now)
		if err != nil {
			return err
		}
		if size > len(unhandled) { // keep the incomplete frame, with room for all of it
			if size > cap(l.partialFrame) {
				l.partialFrame = make([]byte, 0, size)
			}
			l.partialFrame = append(l.partialFrame[:0], unhandled...)
			return nil
		}
		unhandled = unhandled[size:]
	}
}

// Close closes the files.
func (l *Link) Close() {
	_ = l.toStore.Close()
	_ = l.fromStore.Close()
}
