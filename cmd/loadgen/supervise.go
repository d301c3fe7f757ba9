package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"commitlab/bench/result"
	"commitlab/bench/study"
)

// errReported is the error of a command whose child process has already printed the reason.
var errReported = errors.New("the run's process reported an error")

// supervise repeats the command in a child process, because the kernel may kill a process that has
// a memory limit. This process stays outside the limit, so that it can then record the outcome and
// clean up.
func (c *runCommand) supervise(ctx context.Context, con console) error {
	out, err := c.makeOut()
	if err != nil {
		return usage(err)
	}
	args := append(slices.Clone(c.args), "--supervised")
	if c.Out == "" {
		defer os.Remove(out) // succeeds only if the directory is still empty
		args = append(args, "--out", out)
	}
	cmd := exec.CommandContext(ctx, program(), args...)
	cmd.Stdout, cmd.Stderr = con.stdout, con.stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	cmd.Cancel = stdin.Close
	err = cmd.Run()
	switch state := cmd.ProcessState; {
	case state == nil:
		return err
	case state.Success():
		return nil
	case state.Exited():
		return codedError{state.ExitCode(), errReported}
	}
	run := out
	if _, err := result.ReadManifest(filepath.Join(out, result.ProfiledDir)); err == nil {
		run = filepath.Join(out, result.ProfiledDir)
	}
	killed, recordErr := study.RecordOutOfMemory(cmd.Process.Pid, run, cmp.Or(c.Dir, out))
	if !killed {
		return fmt.Errorf("the run's process ended unexpectedly: %w", err)
	}
	m, err := result.ReadManifest(run)
	if err = cmp.Or(recordErr, err); err != nil {
		return err
	}
	return errors.Join(statusError(m.Status(), m.Reason()), c.print(con.stdout, out))
}
