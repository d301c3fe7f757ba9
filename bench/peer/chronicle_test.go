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

// Chronicle's interface allows the pretoucher to do nothing, so check that this version really
// touches pages. The file is sparse and the run writes less than 1 MiB, so much more than that is
// allocated only if pages were touched ahead of the writer.
func TestChronicle_PretouchesPages(t *testing.T) {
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

// The peer itself verifies the index of every message that it reads, and a sample of the bodies.
func TestChronicle_ReadsBackMessages(t *testing.T) {
	runChronicle(t, "chronicle", "get", "jvm=-Xmx256m")
}

// runChronicle runs 400 operations with mixed body sizes and returns the store's directory.
func runChronicle(t *testing.T, name, scenario, setting string) string {
	t.Helper()
	if !*java {
		t.Skip("needs a JVM, and Maven for the first build; run with -java")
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
