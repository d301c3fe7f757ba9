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
func runChild(ctx context.Context, v *violations, h *history, c *content, command func(context.Context) *exec.Cmd) error {
	limited, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	cmd := command(limited)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }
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
	err = json.NewEncoder(stdin).Encode(h.childSpec)
	for events := json.NewDecoder(stdout); err == nil; {
		var e event
		if err = events.Decode(&e); err == nil && e.Kind == violation {
			v.add("%s", e.Text)
			cancel() // stop the child at its first violation
		} else if err == nil {
			h.add(e, c)
		}
	}
	inTime := limited.Err() == nil
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	} else {
		cancel()
	}
	ended := cmd.Wait()
	text := bytes.TrimSpace(stderr.Bytes())
	text = text[max(0, len(text)-maxStacks):]
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("torture: communicate with the child process: %w: %s", err, text)
	case len(*v) > 0:
	case !inTime:
		v.add("the child process did not end within %v: %s", sessionTimeout, text)
	case !h.endedAsPlanned(cmd.ProcessState.Sys().(syscall.WaitStatus)):
		v.add("child process %d of the round ended unexpectedly (%v); stderr: %s", h.Number+1, ended, text)
	}
	return nil
}

// endedAsPlanned reports whether the child process terminated in the planned way, judging by its
// exit status and the events that it reported.
func (h *history) endedAsPlanned(s syscall.WaitStatus) bool {
	switch {
	case h.Command != nil: // it may finish before the kill
		return s.Signal() == syscall.SIGKILL || s.ExitStatus() == 0 && h.closed
	case h.Session.Ending == endClose:
		return s.Exited() && s.ExitStatus() == 0 && h.closed
	case h.Session.keepsCache():
		return s.Signaled() && s.Signal() == syscall.SIGKILL && h.dying
	default:
		return s.Exited() && s.ExitStatus() == 0 && h.cloned
	}
}
