package torture

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
	"time"
)

// sessionTimeout is the time after which a child process is considered hung.
const sessionTimeout = 2 * time.Minute

// stackDumpTimeout is how long a hung child process gets to print its goroutine stacks after
// SIGQUIT. maxStderrBytes is the number of bytes reported from the end of that output.
const (
	stackDumpTimeout = 5 * time.Second
	maxStderrBytes   = 16 << 10
)

// runChild runs one child process of the crash test until it ends, and records its events in h. It
// returns an error only if the process could not be run. Incorrect behaviour of the store or the
// process is added to v as a test failure.
func runChild(
	ctx context.Context, v *violations, h *history, c *content, command func(context.Context) *exec.Cmd,
) error {
	childCtx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	cmd := command(childCtx)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) } // prints the stacks
	cmd.WaitDelay = stackDumpTimeout
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	defer stdin.Close()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	pipeErr := h.exchange(stdin, stdout, c, func(text string) {
		v.failf("%s", text)
		cancel() // stop the child at its first violation
	})
	stopped := childCtx.Err() != nil // at a violation, or by the timeout
	if pipeErr != nil {
		cancel() // the error is returned below, once the child's stderr is complete
	}
	waitErr := cmd.Wait()
	stderrTail := bytes.TrimSpace(stderr.Bytes())
	if len(stderrTail) > maxStderrBytes {
		stderrTail = stderrTail[len(stderrTail)-maxStderrBytes:]
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case pipeErr != nil && !stopped: // stopping a child that is slow to exit closes the pipe
		return fmt.Errorf("torture: communicate with the child process: %w: %s", pipeErr, stderrTail)
	case v.failed(): // the child was stopped at its first violation
	case stopped:
		v.failf("the child process did not end within %v: %s", sessionTimeout, stderrTail)
	case !h.endedAsPlanned(cmd.ProcessState.Sys().(syscall.WaitStatus)):
		v.failf("child process %d of the round ended unexpectedly (%v); stderr: %s",
			h.SessionIndex+1, waitErr, stderrTail)
	}
	return nil
}

// exchange sends a child process its instructions, and adds its events to h until its output ends.
// Violations are passed to onViolation instead.
func (h *history) exchange(stdin io.Writer, stdout io.Reader, c *content, onViolation func(text string)) error {
	if err := json.NewEncoder(stdin).Encode(h.childSpec); err != nil {
		return err
	}
	return readEvents(stdout, func(e event) {
		if e.Kind == violationFound {
			onViolation(e.Text)
		} else {
			h.addEvent(e, c)
		}
	})
}

// readEvents calls handle for each event in a child process's output. An incomplete last event is
// ignored, because the process may have been killed while writing it.
func readEvents(r io.Reader, handle func(event)) error {
	decoder := json.NewDecoder(r)
	for {
		var e event
		err := decoder.Decode(&e)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		if err != nil {
			return err
		}
		handle(e)
	}
}

// endedAsPlanned reports whether the child process terminated in the planned way, judging by its
// exit status and the events that it reported.
func (h *history) endedAsPlanned(status syscall.WaitStatus) bool {
	killed := status.Signaled() && status.Signal() == syscall.SIGKILL
	succeeded := status.Exited() && status.ExitStatus() == 0
	finished := succeeded && h.finishedCleanly
	switch {
	case h.Command != nil: // a repair may finish before the kill
		return killed || finished
	case h.Session.Ending == endClose:
		return finished
	case h.Session.keepsPageCache():
		return killed && h.announcedKill
	default: // a simulated power failure
		return succeeded && h.savedCrashClone
	}
}
