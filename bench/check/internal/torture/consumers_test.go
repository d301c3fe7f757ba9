package torture

import (
	"strings"
	"testing"

	"commitlab/engine"
	"commitlab/engine/fsutil/dirtest"
)

func TestCompareSteps_AcceptsOnlyAValidReasonToPassAMessage(t *testing.T) {
	id := consumerID{plainConsumer, engine.QueueName{Topic: "t"}}
	other := consumerID{slowConsumer, id.Queue}
	record := storedRecord{ID: messageID{1, 1}, Queue: id.Queue, Offset: 100, Size: 50}
	for name, c := range map[string]struct {
		step       step
		corruption logRange
		valid      bool
	}{
		"handled":                {step: step{Consumer: id, Kind: handled, Next: 1, Message: record.ID}, valid: true},
		"with a lost result":     {step: step{Consumer: id, Kind: handled, Next: 1, Message: record.ID, Result: put{ID: messageID{4, 0}, Offset: 100, Size: 9}}},
		"by another consumer":    {step: step{Consumer: other, Kind: handled, Next: 1, Message: record.ID}},
		"lost message at offset": {step: step{Consumer: id, Kind: handled, Next: 1, Message: messageID{2, 2}}},
		"expired":                {step: step{Consumer: id, Kind: missed, Next: 5, LogStart: 150}, valid: true},
		"missed but not expired": {step: step{Consumer: id, Kind: missed, Next: 5, LogStart: 100}},
		"corrupt":                {step: step{Consumer: id, Kind: corrupt, Next: 1}, corruption: logRange{149, 150}, valid: true},
		"intact":                 {step: step{Consumer: id, Kind: corrupt, Next: 1}, corruption: logRange{150, 151}},
	} {
		check := checker{violations: new(violations), content: new(content), counts: new(Checks), corruption: c.corruption}
		check.compareSteps(id, 0, 1, []storedRecord{record}, []step{c.step})
		if check.failed() == c.valid {
			t.Errorf("%s: got the violations %q", name, *check.violations)
		}
	}
}

func TestRun_DetectsPositionsThatAreSavedTooLateOrTooEarly(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, c := range []struct {
		fault Fault
		shows func(r Round, s Session) bool
		want  string
	}{
		{
			fault: faultHoldPositions,
			shows: func(_ Round, s Session) bool { return !s.RareFlush },
			want:  "will repeat too much",
		},
		{
			fault: faultSkipConfigSyncs,
			shows: func(_ Round, s Session) bool {
				return !s.RareFlush && s.Ending == endPowerFailure && s.LoseAllUnsynced
			},
			want: "will repeat too much",
		},
		{
			fault: faultEarlyPositions,
			shows: func(r Round, s Session) bool { return s.RareFlush && r.OptionSet == "async-msync" },
			want:  "is ahead of its work",
		},
	} {
		t.Run(string(c.fault), func(t *testing.T) {
			t.Parallel()
			round := planRound(1, 1, 20)
			for s := round.Sessions[0]; !savesOnlyInBackground(round) || !c.shows(round, s); s = round.Sessions[0] {
				round = planRound(1, round.Number+1, 20)
			}
			r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, FirstRound: round.Number, Rounds: 1, MaxAcks: 20, Fault: c.fault})
			if report := text(t, r); !strings.Contains(report, c.want) {
				t.Errorf("the fault was not detected in round %d (%v):\n%s", round.Number, round, report)
			}
		})
	}
}

func TestRun_TellsConsumersOfExpiredMessages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	round := 1
	for s := (Session{}); !s.NoSlowConsumers || s.Ending != endClose; s = planRound(1, round, 800).Sessions[0] {
		round++
	}
	r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, FirstRound: round, Rounds: 1, MaxAcks: 800, Expiry: true})
	mustPass(t, r)
	if r.Checks.Missed == 0 {
		t.Errorf("no consumer has missed a message:\n%s", text(t, r))
	}
}

// savesOnlyInBackground reports whether a round has one long session, in which neither Backup nor Close
// saves the positions, and no shortage delays them.
func savesOnlyInBackground(r Round) bool {
	s := r.Sessions[0]
	return len(r.Sessions) == 1 && s.SlowStart && s.Backup == "" && !s.CrashInClose && s.Shortage == Shortage{}
}
