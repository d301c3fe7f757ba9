package machine

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// A competitor is a process that competes with the store. It is a copy of this program, which init
// takes over, so that no main function or test has to provide for it. At the first byte of its
// standard input it prepares its work, and prints an empty line when it starts it. At the end of that
// input, and thus also when its parent dies, it prints how much it did per second and exits.
type competitor struct {
	role   string
	cmd    *exec.Cmd
	input  io.WriteCloser
	output io.Reader
	errOut bytes.Buffer
}

// A work runs in a competitor until it is stopped, and returns how much it has done.
type work func(stopped *atomic.Bool) (amount float64, err error)

// inheritedFD is the descriptor of the file that a competitor gets from its parent.
const inheritedFD = 3

// roleVariable is the environment variable that gives a competitor its role.
const roleVariable = "COMMITLAB_COMPETITOR"

const (
	cpuHog      = "CPU hog"
	pageWriter  = "page writer"
	pageReader  = "page reader"
	cacheFiller = "cache filler"
)

// init turns this process into a competitor, and never returns, if the environment gives it a role.
func init() {
	role := os.Getenv(roleVariable)
	if role == "" {
		return
	}
	if err := compete(role); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// compete is the main function of a competitor.
func compete(role string) error {
	var stopped atomic.Bool
	_, _ = os.Stdin.Read(make([]byte, 1)) // if the input has ended, the work stops at once
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stopped.Store(true)
	}()
	work, err := prepare(role)
	if err != nil {
		return err
	}
	fmt.Println()
	start := time.Now()
	amount, err := work(&stopped)
	if err != nil {
		return err
	}
	fmt.Println(amount / time.Since(start).Seconds())
	return nil
}

func prepare(role string) (work, error) {
	switch role {
	case cpuHog:
		return spin, nil
	case pageWriter, pageReader:
		return prepareNeighbour(role == pageWriter)
	case cacheFiller:
		return readOnce, nil
	}
	return nil, fmt.Errorf("%s is %q, which is not a role", roleVariable, role)
}

// spin keeps a CPU busy, and returns the seconds of CPU time that it got.
func spin(stopped *atomic.Bool) (float64, error) {
	var before, after syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &before); err != nil {
		return 0, err
	}
	for !stopped.Load() {
	}
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &after); err != nil {
		return 0, err
	}
	return time.Duration(after.Utime.Nano() - before.Utime.Nano()).Seconds(), nil
}

// startCompetitor starts a copy of this program in the given role. The process joins cgroup and
// inherits file as descriptor 3; cgroup and file may each be nil.
func startCompetitor(role string, cgroup *Cgroup, file *os.File, arguments ...string) (*competitor, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	c := &competitor{role: role, cmd: exec.Command(program, arguments...)}
	c.cmd.Env = append(os.Environ(), roleVariable+"="+role)
	c.cmd.Stderr = &c.errOut
	c.cmd.ExtraFiles = []*os.File{file}
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for the parent to handle
	c.input, err = c.cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	c.output, err = c.cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	if err := c.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	if err := c.beginWork(cgroup); err != nil {
		_, stopErr := c.stop()
		return nil, errors.Join(fmt.Errorf("start a %s: %w", role, err), stopErr)
	}
	return c, nil
}

// beginWork moves the process into cgroup, unless that is nil, tells it to start working, and
// waits until it does.
func (c *competitor) beginWork(cgroup *Cgroup) error {
	if cgroup != nil {
		if err := cgroup.write(procsFile, int64(c.cmd.Process.Pid)); err != nil {
			return err
		}
	}
	if _, err := c.input.Write([]byte{0}); err != nil {
		return err
	}
	_, err := c.output.Read(make([]byte, 1))
	return err
}

// stop ends the process and returns the rate that it reports: bytes or CPU seconds per second.
func (c *competitor) stop() (float64, error) {
	c.input.Close()
	out, _ := io.ReadAll(c.output) // after an error, it is not a number
	if err := c.cmd.Wait(); err != nil {
		return 0, fmt.Errorf("the %s ended early (%w) %s", c.role, err, strings.TrimSpace(c.errOut.String()))
	}
	return strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
}
