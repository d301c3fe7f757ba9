package torture

import "testing"

// Nine rounds cover each of the three maintenance commands with each of the three kill modes.
func TestCommands_LeaveOldOrNewStateWhenKilled(t *testing.T) {
	skipIfShort(t)
	r := torture(t, Options{Dir: scratch(t), Seed: 1, Rounds: 9, KillCommands: true})
	mustPass(t, r)
	if r.Kills["repair: killed during the directory swap"] == 0 {
		t.Errorf("no repair was killed during its directory swap: %v", r.Kills)
	}
}

func TestCommands_DetectNonAtomicSwap(t *testing.T) {
	r := torture(t, Options{Dir: scratch(t), Seed: 1, Rounds: 1, KillCommands: true, Fault: faultAbandonSwap})
	if len(r.Violations) == 0 {
		t.Errorf("the injected fault was not reported:\n%s", text(t, r))
	}
}
