package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ErrUnavailable reports that a peer cannot run on this machine. The error that wraps it says what
// is missing.
var ErrUnavailable = errors.New("peer unavailable")

// ProgramVariable is the environment variable that overrides the path of the RocketMQ peer, which
// is normally bench/peer/rocketmq/run.sh. The program is called with v4 or v5, followed by a
// command of the peer protocol.
const ProgramVariable = "COMMITLAB_ROCKETMQ"

// exitMissing is the exit code with which a peer reports a missing prerequisite.
const exitMissing = 3

// locate returns the path of the peer's program. Unless ProgramVariable overrides it, the program
// is searched for in the repository that contains the working directory or the executable.
// Outside a repository, the embedded copy is used.
func (p program) locate() (string, error) {
	if p.external {
		path, err := exec.LookPath(p.command[0])
		if err != nil {
			return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		return path, nil
	}
	if path := os.Getenv(ProgramVariable); path != "" && p.name == RocketMQ {
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("%w: %s: %w", ErrUnavailable, ProgramVariable, err)
		}
		return path, nil
	}
	script := p.command[0]
	var tried []string
	executable, _ := os.Executable() // on error, only the working directory is useful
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
	embedded := strings.TrimPrefix(script, "bench/peer/")
	if _, err := fs.Stat(sources, embedded); err != nil {
		return "", fmt.Errorf("%w: cannot find %s in %s or their parent directories; run the command inside the repository",
			ErrUnavailable, script, strings.Join(tried, " or "))
	}
	dir, err := unpackSources()
	if err != nil {
		return "", fmt.Errorf("%w: copy the sources of peer %s to the user's cache directory: %w", ErrUnavailable, p.name, err)
	}
	return filepath.Join(dir, embedded), nil
}

// command returns the command that runs the peer with the given arguments.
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

// explain adds the end of the peer's standard error to err. If the exit code reports a missing
// prerequisite, the result wraps ErrUnavailable.
func explain(err error, stderr *Tail) error {
	var exit *exec.ExitError
	if errors.As(err, &exit) && exit.ExitCode() == exitMissing {
		return fmt.Errorf("%w: %s", ErrUnavailable, stderr)
	}
	return fmt.Errorf("peer: %w: %s", err, stderr)
}

// Facts is a peer's description of itself: its store and version, its runtime and the runtime's
// flags.
type Facts map[string]string

// Check returns one line that says whether the peer is ready or still has to be built. It does not
// build the peer. If a prerequisite is missing, the error wraps ErrUnavailable.
func (o Options) Check(ctx context.Context) (string, error) {
	out, err := o.call(ctx, "check")
	return string(bytes.TrimSpace(out)), err
}

// Ask returns the peer's description of itself. It first builds the peer if necessary, which may
// take minutes. If a prerequisite is missing, the error wraps ErrUnavailable.
func (o Options) Ask(ctx context.Context) (Facts, error) {
	out, err := o.call(ctx, "info")
	if err != nil {
		return nil, err
	}
	var facts Facts
	if err := json.Unmarshal(out, &facts); err != nil {
		return nil, fmt.Errorf("peer %s: decode the output of info: %w", o.Peer, err)
	}
	return facts, nil
}

// call runs one command of the peer and returns its standard output.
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
