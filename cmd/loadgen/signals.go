package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// errPipeClosed is returned by a write to standard output or error after the reader has closed the
// pipe.
var errPipeClosed = errors.New("the output pipe was closed by its reader")

// handleSignals returns the program's context and output streams. The context is canceled by
// SIGINT, SIGTERM or SIGHUP, or by a write to a closed pipe. In each case the program shuts down
// cleanly and keeps the results so far.
func handleSignals() (ctx context.Context, stdout, stderr io.Writer) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	context.AfterFunc(ctx, stop) // restore the default, so that a second Ctrl-C kills the process

	// A second SIGTERM or SIGHUP must not kill the process, so their handler is never stopped.
	// timeout(1) sends SIGTERM twice, and closing a terminal sends SIGHUP twice.
	terminationSignals := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // ignored under nohup
		terminationSignals = append(terminationSignals, syscall.SIGHUP)
	}
	ctx, _ = signal.NotifyContext(ctx, terminationSignals...)

	ctx, cancel := context.WithCancel(ctx)
	// Handle SIGPIPE so that a write to a closed pipe returns an error instead of killing the
	// process.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	return ctx, watchForClosedPipe(os.Stdout, cancel), watchForClosedPipe(os.Stderr, cancel)
}

// watchForClosedPipe wraps f so that a write to a closed pipe calls stopProgram. A terminal is
// returned unwrapped, so that isTerminal still recognizes it.
func watchForClosedPipe(f *os.File, stopProgram func()) io.Writer {
	if isTerminal(f) {
		return f
	}
	return pipe{f, stopProgram}
}

// A pipe is an output stream that calls onClosed when its reader has closed it.
type pipe struct {
	w        io.Writer
	onClosed func()
}

func (p pipe) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	if errors.Is(err, syscall.EPIPE) {
		p.onClosed()
		err = errPipeClosed
	}
	return n, err
}
