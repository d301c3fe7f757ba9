package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"commitlab/bench/result"
)

// watcher is an output stream that fetches the live view whenever the program writes a line. It
// takes the address from the program's output.
type watcher struct {
	mu      sync.Mutex
	written strings.Builder
	address string
	metrics string // latest response from /metrics
	// seen is called when the page shows metrics of a run in progress.
	seen func()
}

func (w *watcher) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written.Write(p)
	if found := regexp.MustCompile(`http://[0-9.:]+`).FindString(w.written.String()); found != "" {
		w.address = found
		if page := w.get("/"); strings.Contains(page, "; now ") && strings.Contains(page, " time</th>") {
			w.seen()
		}
		w.metrics = w.get("/metrics")
	}
	return len(p), nil
}

func (w *watcher) get(path string) string {
	answer, err := http.Get(w.address + path)
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// operations returns the number of completed operations of a cell, according to the Prometheus
// metrics.
func (w *watcher) operations(t *testing.T, cell string) (n uint64) {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	all, err := parser.TextToMetricFamilies(strings.NewReader(w.metrics))
	if err != nil {
		t.Fatalf("%v in:\n%s", err, w.metrics)
	}
	for _, m := range all["loadgen_operation_duration_seconds"].GetMetric() {
		labels := make(map[string]string)
		for _, l := range m.GetLabel() {
			labels[l.GetName()] = l.GetValue()
		}
		if labels["cell"] == cell && labels["operation"] == "append" && labels["time"] == "service" {
			n += m.GetHistogram().GetSampleCount()
		}
	}
	return n
}

// The live view of a run or study must be available until the program exits, and its Prometheus
// metrics must match the saved result. The test fetches the view each time the program prints a
// line. The standalone run continues until the page shows it, and is then interrupted.
func TestListen_ServesLiveResultsUntilExit(t *testing.T) {
	t.Setenv(asProgram, "1") // for the study's child processes
	file := filepath.Join(t.TempDir(), "watched.yaml")
	if err := os.WriteFile(file, []byte(`
name: watched
blocks: 1
exploratory: true
aa: false
warmup: 0s
duration: 300ms
cooldown: 0s
configs: [{name: small, base: tuned, set: {commitLogFileBytes: 1MiB, maxBodyBytes: 8KiB}}]
scenarios: [{scenario: append, rate: 2000}]
`), 0o666); err != nil {
		t.Fatal(err)
	}
	run, bare := t.TempDir(), t.TempDir()
	for _, c := range []struct {
		name, runs  string
		interrupted bool
		args        []string
	}{
		{"run", run, true, smallRun(run, "--rate", "2000", "--duration", "1m", "--listen", "127.0.0.1:0")},
		{"without a command", filepath.Join(bare, "*-watched/runs/*/001"), false, []string{"--listen", ":0", "--out", bare, file}},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			w := &watcher{seen: func() {}}
			if c.interrupted {
				w.seen = cancel
			}
			con := console{stdin: strings.NewReader(""), stdout: w, stderr: w, statusEvery: 50 * time.Millisecond}
			if code := exitCode(con.run(ctx, c.args)); c.interrupted != (code == exitInterrupted) || !c.interrupted && !measured(code) {
				t.Fatalf("exit code %d:\n%s", code, w.written.String())
			}
			dirs, err := filepath.Glob(c.runs)
			if err != nil || len(dirs) != 1 {
				t.Fatalf("%v, %v, want one run", dirs, err)
			}
			r, err := result.OpenRun(dirs[0])
			if err != nil {
				t.Fatal(err)
			}
			merged, err := r.Merge()
			if err != nil {
				t.Fatal(err)
			}
			cell := r.Manifest.Scenario + "." + r.Manifest.Config
			if got, want := w.operations(t, cell), merged.Tags["append.service"].Count(); got != uint64(want) || want == 0 {
				t.Errorf("%s: Prometheus reads %d operations, the result has %d", cell, got, want)
			}
			if text := w.get("/"); !strings.Contains(text, "refused") {
				t.Errorf("the live view is still listening after the program ended: %s", text)
			}
		})
	}
}
