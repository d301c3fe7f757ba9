package machine

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/host"
)

// The work writes a file, uses CPU time and prints how much. It then waits for the end of its input.
func TestMeter_CountsAllProcessesOfTheStoreAndNoOthers(t *testing.T) {
	const work = `head -c 1048576 /dev/zero >file; while [ $((i+=1)) -lt 20000 ]; do :; done; times; read _ <&3`
	for name, script := range map[string]string{
		"grandchild": `sh -c 'sh -c "$WORK"; exit'; exit`,
		"orphan":     `(env -i PATH="$PATH" sh -c "$WORK" &); read _`,
		"daemon":     `(setsid sh -c "$WORK" &); read _`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			meter, other := NewMeter(dir, nil), NewMeter(t.TempDir(), nil)
			store := exec.Command("sh", "-c", "exec 3<&0; "+script)
			store.Dir, store.Env = dir, append(os.Environ(), "WORK="+work, meter.StoreMark())
			store.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			input, err := store.StdinPipe()
			must(t, err)
			output, err := store.StdoutPipe()
			must(t, err)
			before := meter.Read(0)
			must(t, store.Start())
			defer store.Wait()
			defer input.Close()
			var minutes, userSeconds float64
			_, err = fmt.Fscanf(output, "%fm%fs", &minutes, &userSeconds)
			must(t, err)

			u := meter.Read(store.Process.Pid).Since(before)
			countsBytes := exists("/proc/self/io") && !host.VolumeOf(dir).InMemory()
			if u.StoreCPU.Seconds() < userSeconds || u.MajorFaults == nil || countsBytes && u.StoreWrittenBytes < 1<<20 {
				t.Errorf("got %+v, want at least %g s of CPU time and 1 MiB written", u, userSeconds)
			}
			idle := exec.Command("sleep", "60")
			must(t, idle.Start())
			defer idle.Wait()
			defer idle.Process.Kill()
			if got := other.Read(idle.Process.Pid).store; len(got) != 1 {
				t.Errorf("another store has the processes %v, want only its own", got)
			}
		})
	}
}

func TestCounters_CountAnEndedProcessOnce(t *testing.T) {
	const root, child, grandchild, daemon = 10, 11, 12, 13
	each := func(parent int, n int64) processUsage { return processUsage{parent, time.Duration(n), n, n, n, n} }
	before := Counters{store: map[int]processUsage{
		root: each(2, 100), child: each(root, 20), grandchild: each(child, 3), daemon: each(1, 1000),
	}}
	// The counters of the daemon have gone to init, and those of the other two to root.
	u := Counters{store: map[int]processUsage{root: each(2, 123+7)}}.Since(before)
	if u.StoreMemoryBytes != 130 {
		t.Errorf("got %d bytes of memory, want the 130 of the process that remains", u.StoreMemoryBytes)
	}
	if u.StoreCPU != 7 || *u.MajorFaults != 7 || u.StoreReadBytes != 7 || u.StoreWrittenBytes != 7 {
		t.Errorf("got %+v, want 7 of each", u)
	}
}
