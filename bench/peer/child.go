package peer

import (
	"bytes"
	"context"
	"errors"
	"os/exec"
	"syscall"
	"time"
)

// killAfter is how long a child process may take to exit after its standard input is closed. It
// allows for finishing setup, draining operations, verifying the store and deleting files.
const killAfter = time.Minute

// RunChild runs cmd and waits for it to exit. When ctx is done, RunChild closes the child's
// standard input to ask it to stop, and kills it if it is still running a minute later. A clean
// exit after that request is not an error. The child's standard input also closes if this process
// dies.
//
// The child runs in its own process group, so Ctrl-C reaches it only through ctx. The returned
// stderr holds the end of the child's standard error, which usually explains a failure.
func RunChild(ctx context.Context, cmd *exec.Cmd) (stderr *Tail, err error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stderr = &Tail{}
	cmd.Stderr = stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return stderr, err
	}
	defer stdin.Close()
	cmd.Cancel = stdin.Close
	cmd.WaitDelay = killAfter
	err = cmd.Run()
	if cmd.ProcessState == nil && ctx.Err() != nil {
		return stderr, ctx.Err() // cancelled before the child started
	}
	var exit *exec.ExitError
	if err != nil && ctx.Err() != nil && !errors.As(err, &exit) && cmd.ProcessState != nil && cmd.ProcessState.Success() {
		return stderr, nil
	}
	return stderr, err
}

// Tail is an io.Writer that keeps the last 4 KiB written to it, such as the end of a process's
// standard error.
type Tail struct{ text []byte }

const maxTail = 4 << 10

// Write implements io.Writer.
func (t *Tail) Write(p []byte) (int, error) {
	t.text = append(t.text, p...)
	if over := len(t.text) - maxTail; over > 0 {
		t.text = append(t.text[:0], t.text[over:]...)
	}
	return len(p), nil
}

func (t *Tail) String() string { return string(bytes.TrimSpace(t.text)) }
