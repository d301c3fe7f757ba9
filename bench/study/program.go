package study

import (
	"bytes"
	"os"
	"path/filepath"
)

// configOfFile returns the configuration for the path of a program or of a broker.conf.
func configOfFile(path string) Config {
	name := safeName(filepath.Base(path))
	absolute, err := filepath.Abs(path)
	if err != nil || !isProgram(path) {
		return Config{Name: name, Conf: path}
	}
	if isBase(name) {
		name += "-program" // it does not have the settings of that configuration
	}
	return Config{Name: name, Command: Command{absolute}}
}

// isProgram reports whether a file is a script or a binary. Its mode does not tell, because a
// broker.conf is often executable too.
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
	start := make([]byte, 4)
	_, _ = f.Read(start) // zeros match nothing
	return bytes.HasPrefix(start, []byte("#!")) || string(start) == "\x7fELF"
}
