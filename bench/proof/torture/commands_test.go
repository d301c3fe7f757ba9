package torture

import "testing"

// Nine rounds kill each command in each of the three ways.
func TestCommands_LeaveTheOldOrTheNewStateWhenKilled(t *testing.T) {
	r := torture(t, Options{Dir: scratch(t), Seed: 1, Rounds: 9, Commands: true})
	mustPass(t, r)
	if r.Kills["repair, committed, partly swapped"] == 0 {
		t.Errorf("no kill fell into the swap: %v", r.Kills)
	}
}

func TestCommands_ReportASwapThatIsNotAtomic(t *testing.T) {
	r := torture(t, Options{Dir: scratch(t), Seed: 1, Rounds: 1, Commands: true, Fault: FaultSwap})
	if len(r.Violations) == 0 {
		t.Errorf("no violation:\n%s", text(t, r))
	}
}
