package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/result"
)

// Goal: SIGTERM in any phase ends the program in order: each manifest has its end, and no store
// or temporary file is left. Method: the phase lasts until the signal comes, but for the report,
// which a signal must not change. The signal is repeated, as timeout(1) does.
func TestSIGTERMInEachPhase(t *testing.T) {
	const (
		file        = "study.yaml"
		interrupted = "loadgen: run is interrupted"
		goOn        = "loadgen: interrupted; go on with: loadgen study results/"
	)
	study := func(lines string) string {
		return strings.NewReplacer("blocks: 2", "blocks: 1\n"+lines, "maxBytes: 1MiB", "rate: 500, maxBytes: 64MiB").Replace(smallStudy)
	}
	backlog := endless(strings.Fields("--scenario get --max-bytes 1MiB --rate 1000M --duration 100ms --drain 1h")...)
	for _, c := range []struct {
		phase   string
		args    []string
		study   string
		after   string // the signal follows this output or, with a slash, a file of this pattern
		message string // empty if the signal comes too late to interrupt anything
	}{
		{"warm-up", endless("--warmup", "1h", "--max-bytes", "1GiB"), "", "run/manifest.json", interrupted},
		{"window", endless(), "", " of 1m0s, ", interrupted},
		{"drain", backlog, "", " of 100ms, ", interrupted},
		{"report", endless("--duration", "20ms"), "", "service time", ""},
		{"study before a run", []string{"study", file}, study("warmup: 1h"), "results/*/study.json", goOn},
		{"study in its first run", []string{"study", file}, study("warmup: 1h"), "results/*/runs/*/001/manifest.json", goOn},
		{"study after a run", []string{"study", file}, study("warmup: 0s\ncooldown: 1h"), "1 of 1 done", goOn},
		{"study in its report", []string{"study", file}, study("warmup: 0s\ncooldown: 0s"), "service time", ""},
		{"capacity", []string{"capacity", file, "--until", "service.p50<1ms", "--from", "500"},
			strings.Replace(study("warmup: 1m"), ", maxBytes: 64MiB", "", 1), "results/*/*/runs/*/001/manifest.json", "loadgen: interrupted"},
	} {
		t.Run(c.phase, func(t *testing.T) {
			t.Parallel()
			var output syncBuffer
			cmd := process(t, c.args...)
			cmd.Env, cmd.Stdout, cmd.Stderr = append(cmd.Env, everyStatus+"=1"), &output, &output
			if err := os.WriteFile(filepath.Join(cmd.Dir, file), []byte(c.study), 0o666); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			for reached := false; len(ended) == 0; time.Sleep(time.Millisecond) {
				if reached {
					_ = cmd.Process.Signal(syscall.SIGTERM) // it fails once the process has ended
					continue
				}
				files, _ := fs.Glob(os.DirFS(cmd.Dir), c.after)
				reached = len(files) > 0 || strings.Contains(output.String(), c.after)
			}
			err, code := <-ended, cmd.ProcessState.ExitCode()
			if c.message == "" && !measured(code) || c.message != "" && (code != exitInterrupted || !strings.Contains(output.String(), c.message)) {
				t.Errorf("%v, want the message %q; output:\n%s", err, c.message, &output)
			}
			if names := wantAllEnded(t, cmd.Dir); c.study != "" && c.message == "" && !slices.Contains(names, "report.html") {
				t.Errorf("report.html is not among %v", names)
			}
		})
	}
}

// wantAllEnded expects that each run below dir has its end, and that no store and no temporary
// file is there. It returns the names of all files.
func wantAllEnded(t *testing.T, dir string) (names []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		name := filepath.Base(path)
		names = append(names, name)
		if strings.Contains(name, "store-") || strings.HasSuffix(name, ".tmp") {
			t.Errorf("left behind: %s", path)
		}
		if name == result.ManifestFile {
			if m, err := result.ReadManifest(filepath.Dir(path)); err != nil || m.End == nil {
				t.Errorf("%s has no end; error %v", path, err)
			}
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	return names
}
