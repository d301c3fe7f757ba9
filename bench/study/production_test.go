package study

import (
	"testing"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// runnerOn returns the runner of a built-in study on a disk. Its stores cannot be started.
func runnerOn(t *testing.T, study, disk string) *runner {
	t.Helper()
	s, err := Load(study)
	if err != nil {
		t.Fatal(err)
	}
	s.SetDisks([]string{disk})
	r := new(runner)
	r.plan, err = s.plan(host.Facts{}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.decodeStores(); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestProduction_OutlastsAFileAtALoadThatTheDiskCarries(t *testing.T) {
	for _, disk := range []string{"real", "gp3", "hdd", "gp3,rate=30MB/s", "gp3,iops=100"} {
		r := runnerOn(t, "production", disk)
		d := r.plan.Disks[0]
		w := r.workloads[d.Key()]
		load := w.StepLoads(nil)[0]
		files := load.Offered * load.Duration.Seconds() * w.RecordBytes() / float64(w.FileSize)
		if files < 1.3 || w.LookupRate == 0 {
			t.Errorf("%s: a run writes %.2f files and has %v lookups/s", disk, files, w.LookupRate)
		}
		if d.Model != nil && totalTraffic(w).utilization(*d.Model) >= 1 {
			t.Errorf("%s cannot carry %+v", disk, totalTraffic(w))
		}
	}
}

func TestCost_IsAnnouncedOnlyForALongStudy(t *testing.T) {
	for study, want := range map[string]bool{"quick": false, "production": true, "capacity": true} {
		r := runnerOn(t, study, "real")
		announced := false
		r.Note = func(string) { announced = true }
		r.announceCost(nil)
		if announced != want {
			t.Errorf("%s: announced is %v, want %v", study, announced, want)
		}
	}
}

func TestCost_FollowsTheDiskAndTheFinishedRuns(t *testing.T) {
	r := runnerOn(t, "production", "real")
	whole := r.remainingCost(nil)
	resumed := r.remainingCost([]*result.Run{{Config: "plain", Block: 1}})
	if resumed.duration >= whole.duration {
		t.Errorf("a resumed study needs %+v, and a whole one %+v", resumed, whole)
	}
	emulated := runnerOn(t, "production", "gp3").remainingCost(nil)
	if emulated.diskBytes > 0 || emulated.memoryBytes < whole.memoryBytes+whole.diskBytes {
		t.Errorf("an emulated disk needs %+v, want the disk space of %+v as memory", emulated, whole)
	}
}
