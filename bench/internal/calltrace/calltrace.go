// Package calltrace is the part of "loadgen explain" that runs inside a store. It sends Go's
// execution trace to the lab, and marks the slow calls in it.
//
// The store connects to the Unix socket in [AddressEnv]. When the lab sends a byte, the store
// answers with its process ID in one line, and then with the trace. The trace ends when the lab
// closes its side.
package calltrace

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"runtime/trace"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// AddressEnv is the environment variable with the address of the lab.
	AddressEnv = "COMMITLAB_TRACE"
	// Threshold is the duration above which a call is slow.
	Threshold = time.Millisecond

	markCategory = "slow call"
)

// Offer connects to the lab ("loadgen explain") if [AddressEnv] is set. A goroutine then
// sends Go's execution trace when the lab requests it.
func Offer() error {
	address := os.Getenv(AddressEnv)
	if address == "" {
		return nil
	}
	lab, err := net.Dial("unix", address)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", AddressEnv, err)
	}
	go send(lab)
	return nil
}

// send waits for the lab's request, and sends the process ID and then the execution trace, until
// the lab closes its side. On an error, send just closes the connection.
func send(lab net.Conn) {
	defer lab.Close()
	if _, err := lab.Read(make([]byte, 1)); err != nil {
		return
	}
	fmt.Fprintln(lab, os.Getpid())
	if err := trace.Start(lab); err != nil {
		return
	}
	defer trace.Stop()
	_, _ = io.Copy(io.Discard, lab) // blocks until the lab closes its side or the connection fails
}

// Request asks a store that has called Offer for its trace, and returns the store's process ID. It
// waits until the first byte of the trace can be read from stream.
func Request(store io.Writer, stream *bufio.Reader) (pid int, err error) {
	if _, err := store.Write([]byte{0}); err != nil { // any one byte is the request
		return 0, err
	}
	if _, err := fmt.Fscanln(stream, &pid); err != nil {
		return 0, err
	}
	_, err = stream.Peek(1)
	return pid, err
}

// Enabled reports whether a trace is being sent.
func Enabled() bool { return trace.IsEnabled() }

// MarkIfSlow logs a finished call of the current goroutine in the execution trace, if tracing is
// on. It is safe for concurrent use.
func MarkIfSlow(operation string, start time.Time, took time.Duration) {
	if took > Threshold && Enabled() {
		// Convert start to CLOCK_MONOTONIC. origin and originNs are the same moment on both clocks.
		startNs := originNs + int64(start.Sub(origin))
		trace.Logf(context.Background(), markCategory, "%s %d %d", operation, startNs, startNs+int64(took))
	}
}

// ParseMark decodes a log event of MarkIfSlow. The times are nanoseconds of CLOCK_MONOTONIC.
// For any other event, ok is false and the other results are meaningless.
func ParseMark(category, message string) (operation string, from, to int64, ok bool) {
	_, err := fmt.Sscan(message, &operation, &from, &to)
	return operation, from, to, category == markCategory && err == nil
}

// origin and originNs are the same moment. Package time does not reveal its monotonic readings.
var origin, originNs = readClocks()

// readClocks returns the same moment as a time.Time and in nanoseconds of CLOCK_MONOTONIC. It uses
// the quickest of five attempts, because the thread may be preempted between reading the two
// clocks.
func readClocks() (goTime time.Time, monotonicNs int64) {
	quickest := time.Hour // longer than any attempt
	for range 5 {
		var reading unix.Timespec
		before := time.Now()
		_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &reading) // this clock always exists
		if took := time.Since(before); took < quickest {
			quickest = took
			goTime = before
			monotonicNs = reading.Nano()
		}
	}
	return goTime, monotonicNs
}
