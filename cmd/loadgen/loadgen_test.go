package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
)

// asProgram is the environment variable that makes the test binary act as loadgen, for tests that
// need a separate process.
const asProgram = "LOADGEN_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	targettest.Main()
	holdForTests = 20 * time.Millisecond
	// The process of a store or a disk must never run the tests.
	if os.Getenv(asProgram) != "" || slices.Index(os.Args, "serve") == 1 || slices.Index(os.Args, "emulate-disk") == 1 {
		main()
	}
	// The tests mostly wait for timers, so several can share a CPU.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	testscript.Main(m, map[string]func(){"loadgen": main})
}

func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:  "testdata/script",
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"reports": reports},
	})
}

// reports is a testscript command that matches a pattern against stderr, ignoring line breaks.
func reports(ts *testscript.TestScript, _ bool, args []string) {
	stderr := strings.Join(strings.Fields(ts.ReadFile("stderr")), " ")
	if !regexp.MustCompile(args[0]).MatchString(stderr) {
		ts.Fatalf("%q does not match %s", stderr, args[0])
	}
}

// syncBuffer is a buffer that a command may write to from several goroutines.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// call runs loadgen in this process and returns its output and exit code.
func call(t *testing.T, statusEvery time.Duration, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errOut syncBuffer
	c := console{stdin: strings.NewReader(""), stdout: &out, stderr: &errOut, statusEvery: statusEvery}
	err := c.run(t.Context(), args)
	if err != nil {
		t.Logf("%v: %v", args, err)
	}
	return out.String(), errOut.String(), exitCode(err)
}

// process returns a command that runs the test binary as loadgen in a temporary directory.
func process(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), asProgram+"=1")
	cmd.Dir = t.TempDir()
	t.Cleanup(func() {
		if cmd.Process != nil {
			_ = cmd.Process.Kill() // already exited, unless the test failed
		}
	})
	return cmd
}

// tinyFile is the path of a workload that any machine can carry.
var tinyFile, _ = filepath.Abs("testdata/tiny.yaml")

// smallEngine holds the flags that fit the engine to the workload of tinyFile.
var smallEngine = []string{"--set", "indexSlots=1000", "--set", "indexItems=40000", "--set", "maxBodyBytes=8KiB"}

// writeStudy writes the file of a study named tiny, which has the given lines and the workload of
// tinyFile. Its configurations are the given stores, named a, b and so on.
func writeStudy(t *testing.T, lines string, stores ...targettest.Store) (path string) {
	t.Helper()
	text := fmt.Sprintf("workload: %q\n%s\nconfigs:\n", tinyFile, lines)
	for i, s := range stores {
		command, err := json.Marshal(s.Program().Command)
		must(t, err)
		text += fmt.Sprintf("  - {name: %c, command: %s}\n", 'a'+i, command)
	}
	path = filepath.Join(t.TempDir(), "tiny.yaml")
	must(t, os.WriteFile(path, []byte(text), 0o666))
	return path
}

// readResult reads the only result in out, and fails if anything else is there.
func readResult(t *testing.T, out string) *result.Result {
	t.Helper()
	entries, err := os.ReadDir(out)
	if err != nil || len(entries) != 1 {
		t.Fatalf("%s contains %v, want one result; error %v", out, entries, err)
	}
	r, err := result.Read(filepath.Join(out, entries[0].Name()))
	must(t, err)
	return r
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}
