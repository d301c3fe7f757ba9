package target

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// ErrExited means that a store's process has ended or closed its output.
var ErrExited = errors.New("the store's process ended")

// Limits are applied to a process before its program starts.
type Limits struct {
	Cgroup    string // the file cgroup.procs to join, or ""
	OpenFiles int    // 0 keeps the limit of this process
	// OnThread, if not nil, is called on the thread that then starts the process, and may change what
	// the process inherits. Its result is called when the process has ended.
	OnThread func() (ended func())
}

// A Process is a running store. It is not safe for concurrent use.
type Process struct {
	Link   *Link // its standard input and output
	cmd    *exec.Cmd
	exited chan struct{} // closed when cmd.Wait has returned
	stderr stderrTail
	frame  Frame
}

// limitsScript is a shell script that applies the Limits in $1 and $2, and then runs the program.
// Memory stays charged to the cgroup in which it was first used, so joining later would be too
// late.
const limitsScript = `set -e; [ -z "$1" ] || echo $$ > "$1"; [ "$2" = 0 ] || ulimit -n "$2"; shift 2; exec "$@"`

// pipeBytes is the size of each pipe: the most that Linux allows an ordinary user by default.
const pipeBytes = 1 << 20

// Start starts a store's program in a process group of its own, and copies its standard error to
// log. On Linux, the process is killed if this one dies. The caller must call Stop.
func Start(program Program, limits Limits, log io.Writer) (*Process, error) {
	if _, err := exec.LookPath(program.Command[0]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	childStdin, toChild, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer childStdin.Close() // the child gets its own copies of its two ends
	fromChild, childStdout, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, toChild.Close())
	}
	defer childStdout.Close()
	link, err := NewLink(toChild, fromChild)
	if err != nil {
		return nil, err
	}
	enlargePipe(link.writeFd)
	enlargePipe(link.readFd)
	p := &Process{Link: link, exited: make(chan struct{})}

	// A shell applies the limits to itself, and then execs the program. "sh" is the script's $0.
	shellArgs := []string{"-c", limitsScript, "sh", limits.Cgroup, strconv.Itoa(limits.OpenFiles)}
	p.cmd = exec.Command("/bin/sh", append(shellArgs, program.Command...)...)
	p.cmd.Env = append(os.Environ(), program.Env...)
	p.cmd.Stdin = childStdin
	p.cmd.Stdout = childStdout
	p.cmd.Stderr = io.MultiWriter(&p.stderr, log)
	p.cmd.SysProcAttr = childAttributes()
	p.cmd.WaitDelay = time.Second // in case a grandchild keeps standard error open
	started := make(chan error)
	go p.run(limits.OnThread, started)
	if err := <-started; err != nil {
		link.Close()
		return nil, err
	}
	return p, nil
}

// run starts the process, sends the outcome to started, and waits for the process to exit.
func (p *Process) run(onThread func() func(), started chan<- error) {
	// Linux sends the parent-death signal when the thread that started a process ends. Keep that
	// thread from other goroutines, which could end it (golang/go#27505).
	runtime.LockOSThread()
	if onThread != nil { // the changed thread stays locked, so it ends with this goroutine
		defer onThread()()
	} else {
		defer runtime.UnlockOSThread()
	}
	err := p.cmd.Start()
	started <- err
	if err == nil {
		_ = p.cmd.Wait() // the outcome is in ProcessState
		close(p.exited)
	}
}

// Pid returns the ID of the process.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Send buffers a request, which the next Exchange writes.
func (p *Process) Send(f *Frame) { p.Link.Unsent = f.Append(p.Link.Unsent) }

// Exchange writes the buffered requests and waits for the store, as Wait does. It then calls
// receive for each complete frame, with the time at which the frame was read. The frame is valid
// only during the call. Exchange returns the error of receive or of a system call, or one that
// wraps ErrExited or ErrProtocol.
func (p *Process) Exchange(wait time.Duration, receive func(*Frame, time.Time) error) error {
	if err := Wait(wait, p.Link); err != nil {
		return err
	}
	return p.Receive(receive)
}

// Receive reads the store's output after a call of Wait, and calls receive for each complete frame.
// It returns the same errors as Exchange.
func (p *Process) Receive(receive func(*Frame, time.Time) error) error {
	// Link.Read needs the size of the first frame in b. It keeps an incomplete frame for later.
	err := p.Link.Read(func(b []byte, at time.Time) (int, error) {
		size, err := p.frame.Decode(b)
		if err != nil {
			return size, err
		}
		if size > len(b) { // the frame is incomplete
			return size, nil
		}
		return size, receive(&p.frame, at)
	})
	if err == io.EOF {
		return p.exitError()
	}
	return err
}

// exitError returns the error for a store that has closed its output. It waits briefly for the
// process to end, so that the error can include the exit status.
func (p *Process) exitError() error {
	select {
	case <-p.exited:
		return fmt.Errorf("%w (%v)%s", ErrExited, p.cmd.ProcessState, p.stderr.errorSuffix())
	case <-time.After(2 * p.cmd.WaitDelay):
		return fmt.Errorf("%w (it closed its output)%s", ErrExited, p.stderr.errorSuffix())
	}
}

// Kill sends SIGKILL to the store's process group. Exchange still returns what the store has
// written.
func (p *Process) Kill() {
	_ = syscall.Kill(-p.Pid(), syscall.SIGKILL) // fails if the group is empty
}

// Stop closes the store's input, waits up to timeout for the store to exit, and then kills its
// process group. It returns an error unless the store exited by itself with code 0. With a timeout
// of 0, Stop kills the store at once and returns nil.
func (p *Process) Stop(timeout time.Duration) (err error) {
	if timeout > 0 {
		_ = p.Link.toStore.Close()
		go io.Copy(io.Discard, p.Link.fromStore) // so that the last replies cannot block the store
		select {
		case <-p.exited:
			if !p.cmd.ProcessState.Success() {
				err = p.exitError()
			}
		case <-time.After(timeout):
			err = fmt.Errorf("the store did not exit within %v after its input ended", timeout)
		}
	}
	p.Kill() // even after a clean exit, for any children of the store
	<-p.exited
	p.Link.Close()
	return err
}

// A stderrTail keeps the end of a store's standard error, to explain its exit. It is safe for
// concurrent use.
type stderrTail struct {
	mu   sync.Mutex
	text []byte // guarded by mu
}

// Write appends b to the saved text, of which it keeps only the last 1 MiB.
func (t *stderrTail) Write(b []byte) (int, error) {
	const limit = 1 << 20
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, b...)
	if excess := len(t.text) - limit; excess > 0 {
		t.text = t.text[excess:]
	}
	return len(b), nil
}

// errorSuffix returns a suffix ": LINE" for an error message. LINE is the first line of a Go or
// Java crash, or else the last line of standard error. The suffix is empty if the store wrote
// nothing.
func (t *stderrTail) errorSuffix() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var lastLine, crashLine []byte
	for line := range bytes.Lines(bytes.TrimSpace(t.text)) {
		lastLine = bytes.TrimSpace(line)
		for _, prefix := range []string{"panic:", "fatal error:", "Exception in thread"} {
			if crashLine == nil && bytes.HasPrefix(line, []byte(prefix)) {
				crashLine = lastLine
			}
		}
	}
	if lastLine == nil {
		return ""
	}
	return fmt.Sprintf(": %.300s", cmp.Or(string(crashLine), string(lastLine)))
}
