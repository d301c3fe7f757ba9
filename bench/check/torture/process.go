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

// stackTime is how long a hung child process gets to print its goroutine stacks after SIGQUIT.
// maxStacks is the number of bytes reported from the end of that output.
const (
	stackTime = 5 * time.Second
	maxStacks = 16 << 10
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
	cmd.WaitDelay = stackTime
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
		v.add("%s", text)
		cancel() // stop the child at its first violation
	})
	timedOut := childCtx.Err() != nil
	if pipeErr != nil {
		cancel() // the error is returned below, once the child's stderr is complete
	}
	waitErr := cmd.Wait()
	stderrTail := bytes.TrimSpace(stderr.Bytes())
	if len(stderrTail) > maxStacks {
		stderrTail = stderrTail[len(stderrTail)-maxStacks:]
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case pipeErr != nil:
		return fmt.Errorf("torture: communicate with the child process: %w: %s", pipeErr, stderrTail)
	case v.found(): // the child was stopped at its first violation
	case timedOut:
		v.add("the child process did not end within %v: %s", sessionTimeout, stderrTail)
	case !h.endedAsPlanned(cmd.ProcessState.Sys().(syscall.WaitStatus)):
		v.add("child process %d of the round ended unexpectedly (%v); stderr: %s", h.Number+1, waitErr, stderrTail)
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
		if e.Kind == violation {
			onViolation(e.Text)
		} else {
			h.add(e, c)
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
	finished := succeeded && h.closed
	switch {
	case h.Command != nil: // a maintenance command may finish before the kill
		return killed || finished
	case h.Session.Ending == endClose:
		return finished
	case h.Session.keepsCache():
		return killed && h.dying
	default: // a simulated power failure
		return succeeded && h.cloned
	}
}
