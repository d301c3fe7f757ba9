package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
)

// The tasks of scripts/cluster/array.sh run at once, and must together produce one study with one
// ladder, although their pilots differ. A task that is requeued must not repeat its runs.
func TestCluster_TasksProduceOneStudy(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	root := t.TempDir()
	results := filepath.Join(root, "results")
	file := writeStudy(t, "blocks: 3\nrate: max", targettest.Store{PutsPerSecond: 2000, Noise: 0.3})
	must(t, os.Symlink(executablePath(), filepath.Join(root, "loadgen")))
	runTasks := func(ids ...int) {
		var output syncBuffer
		var tasks []*exec.Cmd
		for _, id := range ids {
			task := exec.CommandContext(t.Context(), "../../scripts/cluster/array.sh", file, results)
			task.Env = append(os.Environ(), asProgram+"=1", "PATH="+root+":"+os.Getenv("PATH"), "TMPDIR="+root,
				fmt.Sprintf("SLURM_ARRAY_TASK_ID=%d", id), "SLURM_ARRAY_TASK_MIN=0", "SLURM_ARRAY_TASK_COUNT=2")
			task.Stdout, task.Stderr = &output, &output
			must(t, task.Start())
			tasks = append(tasks, task)
		}
		for _, task := range tasks {
			if err := task.Wait(); err != nil {
				t.Fatalf("%v:\n%s", err, &output)
			}
		}
	}
	runTasks(0, 1)
	runTasks(0)

	shards, _ := filepath.Glob(filepath.Join(results, "[^.]*")) // as a shell expands *
	r, err := result.Read(shards...)
	must(t, err)
	if len(shards) != 2 || len(r.Runs) != 3 || len(r.Study.Disks[0].Steps) < 2 {
		t.Errorf("got %d shards, %d runs and the steps %v; want 2, 3 and a ladder",
			len(shards), len(r.Runs), r.Study.Disks[0].Steps)
	}
	for _, run := range r.Runs {
		if !run.Steps[len(run.Steps)-1].IsHold {
			t.Errorf("block %d has no hold", run.Block)
		}
	}
	for _, path := range shards {
		shard, err := result.Read(path)
		if must(t, err); !slices.Equal(shard.Study.Disks[0].Steps, r.Study.Disks[0].Steps) {
			t.Errorf("%s has the steps %v, want %v", path, shard.Study.Disks[0].Steps, r.Study.Disks[0].Steps)
		}
	}
}
