package peer_test

import (
	"flag"
	"testing"
	"time"

	"commitlab/bench/peer"
	"commitlab/bench/peer/peertest"
)

var alone = flag.Bool("alone", false, "run tests that depend on timing; use only on an idle machine")

// A correct peer must pass every check, and a peer with one defect must fail exactly the check for
// that defect. The test uses real processes and real time, so it fails if other tests delay its
// operations.
func TestConformance_DetectsDefects(t *testing.T) {
	if !*alone {
		t.Skip("needs an idle machine; run with -alone")
	}
	for behaviour, fails := range map[peertest.Behaviour]string{
		peertest.Small:         "",
		peertest.StartsLate:    "operations start on schedule",
		peertest.MovesDueTimes: "operations start on schedule",
		peertest.HidesStalls:   "delays caused by a stall are recorded",
		peertest.DropsMessage:  "the store contains every acknowledged message",
		peertest.ChangesByte:   "the store contains every acknowledged message",
		peertest.LosesTail:     "the histograms match the listed operations",
		peertest.IgnoresEOF:    "closing standard input ends the run",
		peertest.LeavesProcess: "a run leaves complete results and no stray files or processes",
	} {
		t.Run(string(behaviour), func(t *testing.T) {
			command, err := peertest.Command(behaviour)
			if err != nil {
				t.Fatal(err)
			}
			checks := 0
			for name, err := range (peer.Conformance{Command: command, Dir: t.TempDir(), Window: time.Second}).Checks(t.Context()) {
				checks++
				if (err != nil) != (name == fails) {
					t.Errorf("%s: %v", name, err)
				} else if err != nil {
					t.Log(err)
				}
				if name == fails {
					return // skip the remaining checks to save time
				}
			}
			if checks != 8 {
				t.Errorf("%d checks, want 8", checks)
			}
		})
	}
}
