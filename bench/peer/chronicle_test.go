package peer_test

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/peer"
	"commitlab/bench/workload"
	"commitlab/engine/fsutil"
)

// Goal: the pretoucher of this version of Chronicle Queue does something; its interface lets it do
// nothing. Method: the file is sparse and a run puts less than 1 MiB, so it has blocks far
// beyond that only if pages were touched ahead.
func TestChroniclePretouches(t *testing.T) {
	const ahead = 32 << 20
	for name, want := range map[string]bool{"chronicle": false, "chronicle-pretouch": true} {
		store := runChronicle(t, name, "append", fmt.Sprintf("jvm=-DPretoucherState.headRoom=%d", ahead))
		allocated, err := fsutil.Allocated(store)
		t.Logf("%s: %d bytes allocated", name, allocated)
		if got := allocated >= ahead/2; err != nil || got != want {
			t.Errorf("%s: touched ahead: %v, want %v; error %v", name, got, want, err)
		}
	}
}

// The program compares the index of each message that it gets, and a sample of the bodies.
func TestChronicleGetsWhatItPut(t *testing.T) {
	runChronicle(t, "chronicle", "get", "jvm=-Xmx256m")
}

// runChronicle does 400 operations on bodies of mixed sizes and returns the store's directory.
func runChronicle(t *testing.T, name, scenario, setting string) string {
	t.Helper()
	if !*java {
		t.Skip("takes a Java virtual machine, and Maven once; run with -java")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pacer, err := pace.NewConstant(100)
	check(err)
	sizes, err := workload.ParseSizes("1-2000")
	check(err)
	config, _ := peer.FindConfig(name)
	options, err := config.With(setting)
	check(err)
	options, err = options.Resolve(scenario, pacer)
	check(err)
	job := peer.Job{
		Options: options, Scenario: scenario, Workload: workload.Spec{Body: sizes}, MaxBytes: 1 << 20, Dir: t.TempDir(),
		Plan: measure.Plan{Primary: scenario, Workers: 2, Pacer: pacer, Duration: 4 * time.Second, Drain: time.Minute},
	}
	o, _, err := peer.Run(t.Context(), job, &collector{})
	check(err)
	if o.Done+o.Late != 400 {
		t.Errorf("%s: %d done and %d late, want 400 together", name, o.Done, o.Late)
	}
	return filepath.Join(job.Dir, "store")
}
