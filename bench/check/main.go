// Check runs the long tests of the store's correctness. It needs Linux.
//
//	go run ./bench/check torture DIR    crash a store repeatedly and check its data
//	go run ./bench/check soak           load a store for an hour, with a kill every 10 minutes
//
// Results go to standard output and progress to standard error. The exit code is 130 after an
// interrupt, and 1 after a failed check or any other error. CONTRIBUTING.md describes the checks.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/alecthomas/kong"
)

// commandLine declares the subcommands for the kong parser.
type commandLine struct {
	Torture tortureCommand `cmd:"" help:"Crash a store repeatedly (kill signal, simulated power failure, full disk, failed sync) and check every acknowledged message."`
	Soak    soakCommand    `cmd:"" help:"Run a workload at a fixed rate for a long time, and periodically kill and restart the store. Check that no message is lost and no resource leaks."`

	TortureChild tortureChildCommand `cmd:"" hidden:""`
	Serve        serveCommand        `cmd:"" hidden:""`
}

// An environment holds what a subcommand needs from its process.
type environment struct {
	executable     string // this program, for starting child processes
	stdout, stderr io.Writer
}

func main() {
	runtime.MemProfileRate = 0 // off, because its growing table of stacks would look like a leak
	if err := run(signalContext(), os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "check:", err)
		if errors.Is(err, context.Canceled) {
			os.Exit(130)
		}
		os.Exit(1)
	}
}

// signalContext returns a context that SIGINT, SIGTERM and SIGHUP cancel. A second SIGINT kills the
// process. The other two never do, because timeout(1) and a closing terminal send them twice.
func signalContext() context.Context {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	context.AfterFunc(ctx, stop)
	signals := []os.Signal{syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // ignored under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, _ = signal.NotifyContext(ctx, signals...)
	return ctx
}

// run parses args and executes the subcommand.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	parsed, err := kong.Must(&commandLine{}, kong.Name("check")).Parse(args)
	if err != nil {
		return fmt.Errorf("%w; see --help", err)
	}
	if runtime.GOOS != "linux" {
		return fmt.Errorf("this program needs Linux, but the system is %s", runtime.GOOS)
	}
	executable, err := os.Executable()
	if err != nil {
		return err
	}
	parsed.BindTo(ctx, (*context.Context)(nil)) // kong passes ctx to the Run methods
	return parsed.Run(environment{executable, stdout, stderr})
}
