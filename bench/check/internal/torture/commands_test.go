package torture

import (
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

// Six rounds cover each of the three kill modes twice.
func TestCommands_OpenFinishesAKilledRepair(t *testing.T) {
	skipIfShort(t)
	r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, Rounds: 6, KillCommands: true})
	mustPass(t, r)
	if r.Kills[killedInRemoval] == 0 {
		t.Errorf("no repair was killed while it removed the old files: %v", r.Kills)
	}
}

func TestCommands_DetectAnUnfinishedRepair(t *testing.T) {
	r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, Rounds: 7, KillCommands: true, Fault: faultAbandonRepair})
	if len(r.Violations) == 0 {
		t.Errorf("the injected fault was not reported:\n%s", text(t, r))
	}
}
