package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ErrUnavailable means that a peer cannot run on this machine; the error that wraps it
// names what is missing.
var ErrUnavailable = errors.New("peer unavailable")

// ProgramVariable names the environment variable that holds the path of another
// program to be used for RocketMQ in the place of bench/peer/rocketmq/run.sh. Its first argument
// is v4 or v5, what follows are the commands of a peer.
const ProgramVariable = "COMMITLAB_ROCKETMQ"

// exitMissing is the exit code of a program that lacks what it needs.
const exitMissing = 3

// locate finds the program: by the variable, or in the repository that the
// working directory or the executable is in.
func (p program) locate() (string, error) {
	script, remedy := p.command[0], "run inside the repository"
	if p.name == RocketMQ {
		remedy += " or set " + ProgramVariable
	}
	if path := os.Getenv(ProgramVariable); path != "" && p.name == RocketMQ {
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("%w: %s: %w", ErrUnavailable, ProgramVariable, err)
		}
		return path, nil
	}
	var tried []string
	executable, _ := os.Executable() // if unknown, one place less to look
	working, _ := os.Getwd()
	for _, at := range []string{working, filepath.Dir(executable)} {
		tried = append(tried, at)
		for dir := at; ; dir = filepath.Dir(dir) {
			path := filepath.Join(dir, script)
			if _, err := os.Stat(path); err == nil {
				return path, nil
			}
			if dir == filepath.Dir(dir) {
				break
			}
		}
	}
	return "", fmt.Errorf("%w: no %s in or above %s; %s",
		ErrUnavailable, script, strings.Join(tried, " or "), remedy)
}

// command is a call of the program with these options.
func (o Options) command(ctx context.Context, words ...string) (*exec.Cmd, error) {
	p, err := o.program()
	if err != nil {
		return nil, err
	}
	path, err := p.locate()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, path, slices.Concat(p.command[1:], strings.Fields(o.Generation), words)...)
	cmd.Env = append(os.Environ(), "JAVA_OPTIONS="+o.JVM)
	return cmd, nil
}

// explain adds the end of a program's standard error to the error of its call.
func explain(err error, stderr *Tail) error {
	var exit *exec.ExitError
	if errors.As(err, &exit) && exit.ExitCode() == exitMissing {
		return fmt.Errorf("%w: %s", ErrUnavailable, stderr)
	}
	return fmt.Errorf("peer: %w: %s", err, stderr)
}

// Facts is what a peer reports about itself: the store and its version, the runtime,
// its flags.
type Facts map[string]string

// Check returns in a line what the program needs before it runs, without building it. An
// error that wraps ErrUnavailable names what this machine lacks.
func (o Options) Check(ctx context.Context) (string, error) {
	out, err := o.call(ctx, "check")
	return string(bytes.TrimSpace(out)), err
}

// Ask builds the program if need be, which may take minutes, and returns its facts. An
// error that wraps ErrUnavailable names what this machine lacks.
func (o Options) Ask(ctx context.Context) (Facts, error) {
	out, err := o.call(ctx, "info")
	if err != nil {
		return nil, err
	}
	var facts Facts
	if err := json.Unmarshal(out, &facts); err != nil {
		return nil, fmt.Errorf("peer %s: decode its facts: %w", o.Peer, err)
	}
	return facts, nil
}

// call runs the program and returns what it printed.
func (o Options) call(ctx context.Context, word string) ([]byte, error) {
	cmd, err := o.command(ctx, word)
	if err != nil {
		return nil, err
	}
	stderr := &Tail{}
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, explain(err, stderr)
	}
	return out, nil
}
