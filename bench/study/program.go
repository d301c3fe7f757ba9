package study

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// configOfFile returns the configuration for the path of a program or of a broker.conf. Any file
// that cannot be identified as a program is taken as a broker.conf, whose loading reports errors.
func configOfFile(path string) Config {
	name := safeName(filepath.Base(path))
	absolute, err := filepath.Abs(path) // so that a bare name is not searched in $PATH
	if err != nil || !isProgram(path) {
		return Config{Name: name, Conf: path}
	}
	if isBuiltinConfig(name) {
		name += "-program" // avoid the name of a built-in configuration
	}
	return Config{Name: name, Command: Command{absolute}}
}

// isProgram reports whether a file starts like a script or an ELF binary. The file's mode is not
// used, because a broker.conf is often executable too.
func isProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	magic := make([]byte, 4)
	_, _ = f.Read(magic) // after an error, the buffer matches neither prefix
	return bytes.HasPrefix(magic, []byte("#!")) || string(magic) == "\x7fELF"
}

// checkProtocol returns an error if run is the first of a user's program, and shows that it does not
// speak the protocol. All its other runs would fail too.
func (r *runner) checkProtocol(s store, run *result.Run) error {
	if run == nil || slices.Contains(r.hasRun, s.name) {
		return nil
	}
	r.hasRun = append(r.hasRun, s.name)
	command := r.plan.Configs[r.plan.ConfigIndex(s.name)].Command
	if len(command) == 0 || run.Status == result.Interrupted || !strings.Contains(run.Error, target.ErrNoReply.Error()) {
		return nil
	}
	return fmt.Errorf("configuration %s: %s does not speak the lab's protocol (%s); "+
		"a program must be a build of loadgen, or follow bench/target/PROTOCOL.md", s.name, command[0], run.Error)
}
