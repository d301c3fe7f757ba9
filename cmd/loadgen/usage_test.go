package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"commitlab/bench/study"
	"commitlab/bench/target/targettest"
)

func TestUsage_RejectsInvalidFlagsBeforeWriting(t *testing.T) {
	skipIfShort(t)
	const most = "9223372036854775807"
	t.Chdir(t.TempDir())
	t.Setenv("SLURM_ARRAY_TASK_ID", "")
	for _, c := range []struct{ args, want string }{
		{"walk", "see loadgen --help"},
		{"run --speed 9", "see loadgen run --help"},
		{"run --config kafka", "kafka"},
		{"run --config plain,tuned", "one configuration"},
		{"run --config missing.conf", "missing.conf"},
		{"run --set populate", "--set: "},
		{"run --set populate=never", "populate"},
		{"run --workload swim", "--workload: "},
		{"run --rate fast", "--rate: "},
		{"run --duration 0s", "--duration"},
		{"run --objective get=1s", "--objective: "},
		{"run --objective append=0s", "--objective: "},
		{"run --pressure noise=1", "--pressure: "},
		{"run --pressure none --pressure cpu-hog=1", "loadgen study"},
		{"--pressure cpu-hog=1 --pressure cpu-hog=1", "twice"},
		{"--mlock", "--set memoryLock=on"},
		{"run --warm-up", "--set warmUp=on"},
		{"--madvise=random", "--set advise=willneed,sequential,random,hugepage"},
		{"--flush-interval 1s", "--set flushInterval=VALUE"},
		{"--set mlock=on", "--set memoryLock=on"},
		{"--set memorylock=off", "--set memoryLock=off"},
		{"--set madvise=random", "--set advise=random,"},
		{"--set madvise=MADV_SEQUENTIAL", "--set advise=sequential,"},
		{"--set hugepages=on", "--set advise=hugepage,"},
		{"--config plain,MADV_WILLNEED", "--set advise=willneed,"},
		{"--config madvise", "loadgen study techniques"},
		{"study mlock", "loadgen study techniques"},
		{"madvise", "loadgen study techniques"},
		{"--name ../up", "name"},
		{"--message-size 128,1KiBx2", "weights"},
		{"--sync", "--workload"},
		{"run --producers 20", "--workload"},
		{"run --profile cpu,gpu", "gpu"},
		{"run --profile cpu --config rocketmq", "can be profiled"},
		{"run --target localhost", "HOST:PORT"},
		{"run --target 127.0.0.1:1 --config tuned", "--target: "},
		{"run --target 127.0.0.1:1 --set jvm=-Xmx1g --yes", "running broker"},
		{"run --target 127.0.0.1:1 --disk gp3 --yes", "running broker"},
		{"run --config broker --set listenPort=10911", "listenPort"},
		{"study swim", "swim"},
		{"study .", "directory"},
		{"study --blocks 0", "--blocks: "},
		{"study --blocks " + most, "--blocks: "},
		{"study --shard 4/3", "--shard: "},
		{"study --shard auto/3", "SLURM_ARRAY_TASK_ID"},
		{"study --shard 1/10", "9 blocks"},
		{"explain swim", "swim"},
		{"explain --rate fast", "--rate: "},
		{"explain --target 127.0.0.1:1 --yes", "--pid"},
		{"explain --pid 1 --pid 2", "--pid"},
		{"explain --pid=", "--pid"},
		{"explain --threshold 100us", "--threshold"},
		{"explain --pid 0", "--pid"},
		{"explain --pid 1 quick", "--pid"},
		{"explain --pid 1 --disk gp3", "--pid"},
		{"explain --pid 1 --duration 0s", "--duration"},
	} {
		t.Run(c.args, func(t *testing.T) { wantUsageError(t, c.want, strings.Fields(c.args)...) })
	}
}

// Not even root can create a file in /proc.
func TestUsage_RejectsReadOnlyDirectories(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	t.Chdir(t.TempDir())
	wantUsageError(t, "/proc", "run", "--dir", "/proc")
	wantUsageError(t, "/proc", "run", "--out", "/proc")
	wantUsageError(t, "/proc", "study", "--out", "/proc", "--dir", t.TempDir())
}

func TestStudy_ResumesOnlyWithItsPlanAndBuildAndWithoutLinks(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out, victim := t.TempDir(), filepath.Join(t.TempDir(), "victim")
	file := writeStudy(t, "blocks: 1", targettest.Store{})
	_, stderr, code := call(t, time.Hour, "study", file, "--out", out)
	if code != exitOK {
		t.Fatalf("exit code %d:\n%s", code, stderr)
	}
	dir := readResult(t, out).Dirs[0]
	wantUsageError(t, "--resume", "study", dir)

	_, stderr, code = call(t, time.Hour, "study", file, "--out", out, "--resume", "--seed", "7")
	if results, _ := os.ReadDir(out); code != exitOK || len(results) != 2 {
		t.Errorf("with another plan: exit code %d and the results %v, want a new one:\n%s", code, results, stderr)
	}

	spec, err := study.Load(file)
	must(t, err)
	var notes string
	r, err := study.Run(t.Context(), spec, study.Options{
		Out:        out,
		Resume:     true,
		Executable: tinyFile,
		Note:       func(line string) { notes += line + "\n" },
	})
	must(t, err)
	if r.Dirs[0] == dir || !strings.Contains(notes, "build was") {
		t.Errorf("with another build: got %s, want a new result and the reason:\n%s", r.Dirs[0], notes)
	}

	page := filepath.Join(dir, "report.html")
	must(t, os.Remove(page), os.WriteFile(victim, []byte("precious"), 0o666), os.Symlink(victim, page))
	wantUsageError(t, "symbolic link report.html", "study", file, "--out", out, "--resume")
	if got, err := os.ReadFile(victim); string(got) != "precious" {
		t.Errorf("the file outside holds %.20q, error %v", got, err)
	}
}

// wantUsageError runs loadgen and checks that it returns a usage error containing want, and creates
// no files.
func wantUsageError(t *testing.T, want string, args ...string) {
	t.Helper()
	before, _ := os.ReadDir(".")
	con := console{stdin: strings.NewReader(""), stdout: os.Stdout, stderr: new(syncBuffer), statusEvery: time.Hour}
	err := con.run(t.Context(), args)
	if exitCode(err) != exitUsage || !strings.Contains(err.Error(), want) {
		t.Errorf("exit code is %d, want %d with %q: %v", exitCode(err), exitUsage, want, err)
	}
	if after, _ := os.ReadDir("."); len(after) != len(before) {
		t.Errorf("the directory now contains %v; before, it contained %v", after, before)
	}
}
