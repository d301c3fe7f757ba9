package generator

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/target/targettest"
)

// launched returns a plan whose store is started by a shell script, which gets its command as "$@".
func launched(t *testing.T, script string) Plan {
	plan := tinyPlan(t, targettest.Store{}, nil, 1000)
	plan.Program.Command = append([]string{"sh", "-c", script, "sh"}, plan.Program.Command...)
	return plan
}

func TestRun_CountsTheCPUTimeOfAStoreBehindAStartScript(t *testing.T) {
	t.Parallel()
	u := mustRun(t, launched(t, `"$@"; exit`)).Steps[0].Usage
	if u.StoreCPU == 0 { // the script itself only waits
		t.Errorf("got %+v", u)
	}
}

// Like a prefaulter, the script makes pages dirty before the step, and none during it.
func TestRun_CountsBytesThatWereMadeDirtyBeforeTheStep(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := os.Stat("/proc/self/io"); err != nil || host.VolumeOf(dir).InMemory() {
		t.Skip("the kernel does not count writes to the temporary directory")
	}
	turn := filepath.Join(dir, "turn")
	if err := syscall.Mkfifo(turn, 0o600); err != nil {
		t.Fatal(err)
	}
	const prefaultedBytes = 1 << 20
	plan := launched(t, `(cd "$DIR"; : <turn; head -c 1048576 /dev/zero >log; : >turn) & "$@"; exit`)
	plan.Program.Env = append(plan.Program.Env, "DIR="+dir)
	plan.Ready = func(int) {
		if err := os.WriteFile(turn, nil, 0); err != nil {
			t.Error(err)
		}
		if _, err := os.ReadFile(turn); err != nil {
			t.Error(err)
		}
	}
	u := mustRun(t, plan).Steps[0].Usage
	const messages = 40 + 200 // of the warm-up and of the step
	if got := u.WrittenPerMessage * messages; got < prefaultedBytes-1 || u.StoreWrittenBytes >= prefaultedBytes {
		t.Errorf("got %.0f bytes in the run and %d in the step, want %d and 0", got, u.StoreWrittenBytes, prefaultedBytes)
	}
}
