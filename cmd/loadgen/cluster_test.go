package main

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"commitlab/bench/compare"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
)

// The tasks defined in scripts/cluster must together produce one study. The test runs them with
// their real arguments and environment, but with a tiny study. Shard 2 is run by the Slurm script
// and the others as in the Kubernetes Job, because both write the same results.
func TestCluster_TasksProduceOneStudy(t *testing.T) {
	text, err := os.ReadFile("../../scripts/cluster/job.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var job struct {
		Spec struct {
			Completions int
			Template    struct {
				Spec struct{ Containers []struct{ Args []string } }
			}
		}
	}
	if err := yaml.Unmarshal(text, &job); err != nil || len(job.Spec.Template.Spec.Containers) != 1 {
		t.Fatalf("job %+v, error %v", job, err)
	}
	root := t.TempDir()
	file, results := filepath.Join(root, "tiny.yaml"), filepath.Join(root, "results")
	err = os.WriteFile(file, []byte(`
name: tiny
blocks: 3
exploratory: true
aa: false
warmup: 0s
duration: 50ms
cooldown: 0s
configs: [{name: tuned, set: {commitLogFileBytes: 1MiB, maxBodyBytes: 8KiB}}]
scenarios: [{scenario: append, maxBytes: 4MiB}]
`), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(asProgram, "yes")
	here := map[string]string{"quick": file, "/store": root, "/results": results}
	args := job.Spec.Template.Spec.Containers[0].Args
	for i, a := range args {
		if path, ok := here[a]; ok {
			args[i] = path
		}
	}
	for _, index := range []int{0, 2} {
		t.Setenv("JOB_COMPLETION_INDEX", fmt.Sprint(index))
		if _, stderr, code := call(t, time.Hour, args...); !measured(code) {
			t.Fatalf("task %d: exit code %d: %s", index, code, stderr)
		}
	}
	os.Unsetenv("JOB_COMPLETION_INDEX")
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(program, filepath.Join(root, "loadgen")); err != nil {
		t.Fatal(err)
	}
	task := exec.Command("../../scripts/cluster/array.sh", file, results)
	task.Env = append(os.Environ(), "PATH="+root+":"+os.Getenv("PATH"), "TMPDIR="+root,
		"SLURM_ARRAY_TASK_ID=2", "SLURM_ARRAY_TASK_MIN=1", fmt.Sprintf("SLURM_ARRAY_TASK_COUNT=%d", job.Spec.Completions))
	if out, err := task.CombinedOutput(); err != nil {
		t.Fatalf("Slurm task: %v\n%s", err, out)
	}
	shards, _ := filepath.Glob(filepath.Join(results, "*"))
	r, err := report.Load(shards...)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(r.Groups[0].Cells[0].Runs); len(shards) != 3 || n != 3 {
		t.Errorf("%d shards, %d runs, want 3 of each; problems %q", len(shards), n, r.Problems)
	}
}

// Regression test: the task for a shard failed because a shard alone has too few blocks for a
// conclusion.
func TestStudy_ShardSucceedsWithoutAConclusion(t *testing.T) {
	r := report.New(&compare.Analysis{Studies: make([]result.Study, 1), Conclusions: []compare.Conclusion{{Low: math.NaN()}}})
	verdict := func() int { return exitCode(new(studyCommand).verdict(study.Tally{OK: 1}, 1, study.Spec{}, r)) }
	if code := verdict(); code != exitInvalid {
		t.Errorf("exit code %d of a whole study that compares nothing, want %d", code, exitInvalid)
	}
	r.Studies[0].Shard = &result.Shard{Number: 1, Of: 3}
	if code := verdict(); code != exitOK {
		t.Errorf("exit code %d of a shard, want %d", code, exitOK)
	}
}
