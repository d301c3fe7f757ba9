package workload

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/internal/textfile"
)

//go:embed builtin/*.yaml
var builtinFiles embed.FS

// Builtin lists the built-in workloads, starting with the default.
var Builtin = []struct{ Name, Doc string }{
	{"small", "1 KiB messages on 64 queues, and a group that catches up on 240 MiB of log in 160 MiB of memory"},
	{"quick", "a light load with 4 MiB files and steps of 2 s, which gives enough values for every latency"},
	{"production", "4 KiB messages at 10,000/s, with files of 1 GiB, 6 GiB of log and 4 GiB of memory"},
	{"large", "production with 10 GiB of log and 8 GiB of memory, which leaves room for locked files"},
	{"soak", "small at 50,000/s, with a faster catch-up, 2 GiB of log and 1 GiB of memory"},
	{"many-queues", "200 queues with skewed topics, mixed sizes, a tag filter and delayed messages, in 192 MiB"},
	{"durable", "64 producers whose puts wait for the disk, while a group catches up"},
}

// Load returns the resolved workload with a built-in name, or the one in a file. The file may have
// this project's format or that of the OpenMessaging Benchmark.
func Load(nameOrPath string) (Spec, error) {
	s, err := loadUnresolved(nameOrPath, ".", nil)
	if err != nil {
		return Spec{}, err
	}
	s, err = s.Resolve()
	if err != nil {
		return Spec{}, fmt.Errorf("workload file %s: %w", nameOrPath, err)
	}
	return s, nil
}

// loadUnresolved reads a built-in workload or a workload file, without filling in defaults. A
// relative path starts at dir. To detect a cycle of base workloads, openPaths lists the files that
// are already being loaded.
func loadUnresolved(nameOrPath, dir string, openPaths []string) (Spec, error) {
	var builtinNames []string
	for _, b := range Builtin {
		builtinNames = append(builtinNames, b.Name)
	}
	read := ReadFile
	path := nameOrPath
	if slices.Contains(builtinNames, nameOrPath) {
		read = builtinFiles.ReadFile
		path = "builtin/" + nameOrPath + ".yaml"
	} else if dir != "." && !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if slices.Contains(openPaths, path) {
		return Spec{}, fmt.Errorf("%s is its own base", path)
	}
	text, err := read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Spec{}, fmt.Errorf("workload %q is neither a file nor a built-in workload%s",
			nameOrPath, Suggestion(filepath.Base(nameOrPath), builtinNames))
	}
	if err != nil {
		return Spec{}, fileError(path, err)
	}
	s, err := parseUnresolved(text, filepath.Dir(path), append(openPaths, path))
	if err != nil {
		return Spec{}, fileError(path, err)
	}
	if s.Name == "" { // name the workload after its file
		s.Name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	}
	return s, nil
}

// fileError explains why the workload file at path could not be loaded. If it is another kind of
// file, the result says that instead of err.
func fileError(path string, err error) error {
	if wrongKind := textfile.WrongKindError(path, textfile.Workload); wrongKind != nil {
		return wrongKind
	}
	return fmt.Errorf("workload file %s: %w", path, err)
}

// parseUnresolved parses a workload file in this project's format or in that of the OpenMessaging
// Benchmark. The file may inherit from a base file, whose relative path starts at dir. openPaths
// lists the files that are already being loaded, to detect a cycle.
func parseUnresolved(text []byte, dir string, openPaths []string) (Spec, error) {
	if isOpenMessaging(text) {
		s, err := parseOpenMessaging(text)
		if err != nil {
			return s, fmt.Errorf("read as an OpenMessaging Benchmark workload: %w", err)
		}
		return s, nil
	}
	var d Definition
	if err := DecodeYAML(text, &d); err != nil {
		return Spec{}, err
	}
	return d.mergeWithBase(dir, openPaths)
}
