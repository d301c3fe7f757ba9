package main

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"commitlab/bench/study"
	"commitlab/bench/workload"
	"commitlab/engine/fsutil/dirtest"
)

// readDocuments returns the text of the documents that show loadgen commands and study files.
func readDocuments(t *testing.T) string {
	t.Helper()
	var all []byte
	for _, path := range []string{
		"../../README.md",
		"../../bench/README.md",
		"../../bench/REFERENCE.md",
		"../../bench/BROKER-BUSY.md",
		"../../CONTRIBUTING.md",
		"../../profiles/README.md",
	} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, text...)
	}
	return string(all)
}

// Every loadgen command in a code block is run in this process, with shorter durations. Studies
// and traces take minutes, so their command lines are only parsed. A command that needs the real
// RocketMQ finds an outdated Java, and so ends after it has checked its arguments and planned its runs.
func TestReadme_CommandsWork(t *testing.T) {
	skipIfShort(t)
	pattern := regexp.MustCompile(`(?m)^ *(?:\$ )?(?:go run \./cmd/)?loadgen( [^#>\n]*|$)`)
	commands := pattern.FindAllStringSubmatch(readDocuments(t), -1)
	if len(commands) == 0 {
		t.Fatal("found no loadgen command in the documents")
	}
	hideJava(t)
	files := exampleFiles(t)
	for _, command := range commands {
		args := strings.Fields(strings.ReplaceAll(command[1], "'", ""))
		if len(args) == 0 || strings.HasPrefix(args[0], "--") {
			args = append([]string{"study"}, args...)
		}
		t.Run(strings.Join(args, " "), func(t *testing.T) {
			if args[0] == "study" || args[0] == "explain" {
				checkStudyCommand(t, args)
				return
			}
			want := wantedExitCode(args)
			var stdout, stderr bytes.Buffer
			err := run(t.Context(), shortened(t, args, files), strings.NewReader(""), &stdout, &stderr)
			if code := exitCode(err); code != want {
				t.Fatalf("exit code %d, want %d: %v; stdout:\n%s\nstderr:\n%s", code, want, err, &stdout, &stderr)
			}
			if want != exitUnavailable && stdout.Len() == 0 {
				t.Errorf("nothing was printed; stderr:\n%s", &stderr)
			}
		})
	}
}

// wantedExitCode returns the exit code with which a command from the documents must end.
func wantedExitCode(args []string) int {
	switch {
	case args[0] == "run" && slices.ContainsFunc(args, needsJava):
		return exitUnavailable
	case args[0] == "doctor" && len(args) > 1 && strings.HasSuffix(args[1], ".conf"):
		return exitFailed // the examples have problems
	}
	return exitOK
}

func needsJava(arg string) bool { return arg == "rocketmq" || arg == "broker" || arg == "broker.conf" }

// hideJava puts a java that is too old at the start of the PATH.
func hideJava(t *testing.T) {
	dir := t.TempDir()
	const script = "#!/bin/sh\necho 'openjdk version \"11\"' >&2\n"
	if err := os.WriteFile(filepath.Join(dir, "java"), []byte(script), 0o777); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

// exampleFiles returns a real path for each one that the documents use as an example.
func exampleFiles(t *testing.T) map[string]string {
	dir := dirtest.Unpack(t, "../../engine/testdata/rocketmq-broker/default.tar.gz")
	return map[string]string{
		"broker.conf":       "../../bench/target/brokerconf/testdata/tutorial.conf",
		"~/store":           filepath.Join(dir, "default", "store"),
		"/path/on/the/disk": filepath.Join(dir, "disk"),
	}
}

// checkStudyCommand checks the flags of a study command, and that a built-in study that it refers
// to exists.
func checkStudyCommand(t *testing.T, args []string) {
	t.Helper()
	if _, err := (console{}).program().Parse(args); err != nil {
		t.Fatal(err)
	}
	hasName := len(args) > 1 && regexp.MustCompile(`^[a-z][a-z-]*$`).MatchString(args[1])
	if hasName && !slices.Contains(study.Builtin, args[1]) {
		t.Errorf("there is no built-in study %s", args[1])
	}
}

// shortened changes a command so that it finishes quickly and writes to temporary directories.
func shortened(t *testing.T, args []string, files map[string]string) []string {
	shorter := map[string]string{"5s": "200ms"}
	maps.Copy(shorter, files)
	if args[0] == "run" && !slices.ContainsFunc(args, needsJava) {
		args = slices.Concat(args, smallEngine)
	}
	if args[0] == "run" && !slices.Contains(args, "--workload") {
		args = append(args, "--workload", "small")
	}
	if i := slices.Index(args, "--workload"); i >= 0 {
		args[i+1] = tinyFile
	}
	for i, arg := range args {
		if short, ok := shorter[arg]; ok {
			args[i] = short
		} else if strings.HasPrefix(arg, "bench/") {
			args[i] = "../../" + arg
		}
	}
	if args[0] == "run" {
		return slices.Concat(args, []string{"--out", t.TempDir(), "--quiet", "--duration", "50ms"})
	}
	return args
}

// Every YAML block must be a workflow of GitHub Actions, a valid study file or a valid workload.
func TestReadme_YAMLFilesAreValid(t *testing.T) {
	studies := 0
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(readDocuments(t), -1) {
		path := filepath.Join(t.TempDir(), "example.yaml")
		must(t, os.WriteFile(path, []byte(block[1]), 0o666))
		var err error
		switch {
		case strings.HasPrefix(block[1], "on:"):
			err = yaml.Unmarshal([]byte(block[1]), new(map[string]any))
		case strings.Contains(block[1], "configs:"):
			_, err = study.Load(path)
			studies++
		default:
			_, err = workload.Load(path)
		}
		if err != nil {
			t.Errorf("%v in:\n%s", err, block[1])
		}
	}
	if studies == 0 {
		t.Error("found no study file in the documents")
	}
}
