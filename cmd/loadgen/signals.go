package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// errNoReader is the error of a write to an output that nobody reads any more.
var errNoReader = errors.New("nobody reads the output any more")

// untilSignal returns the context of the program, which SIGINT, SIGTERM and SIGHUP end,
// and the program's outputs, which end it when their reader has gone: everything is then
// closed, removed and kept as after any other interrupt.
func untilSignal() (ctx context.Context, stdout, stderr io.Writer) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	context.AfterFunc(ctx, stop) // a second ^C kills
	// These are handled for good: timeout(1) sends SIGTERM twice, and a closed terminal SIGHUP.
	repeated := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as nohup has it
		repeated = append(repeated, syscall.SIGHUP)
	}
	ctx, _ = signal.NotifyContext(ctx, repeated...)
	ctx, end := context.WithCancel(ctx)
	// Only so that a write to a closed pipe is an error, and does not kill.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	return ctx, output(os.Stdout, end), output(os.Stderr, end)
}

// output returns f, which calls end when its reader has gone. A terminal stays as it is.
func output(f *os.File, end func()) io.Writer {
	if isTerminal(f) {
		return f
	}
	return pipe{f, end}
}

type pipe struct {
	w   io.Writer
	end func()
}

func (p pipe) Write(b []byte) (int, error) {
	n, err := p.w.Write(b)
	if errors.Is(err, syscall.EPIPE) {
		p.end()
		err = errNoReader
	}
	return n, err
}
