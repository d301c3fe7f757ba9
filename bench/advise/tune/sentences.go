package tune

import (
	"fmt"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// symptom says in a few words how a step failed. The step may be nil.
func symptom(s *result.Step) string {
	switch {
	case s == nil:
		return "none"
	case len(s.Rejections) > 0:
		return s.Rejections.Reasons()[0]
	case slices.Contains(s.Missed, result.PutLatency):
		return "waiting, p99 " + chart.Duration(float64(s.Latency[result.Append].P99))
	}
	return string(s.Missed[0])
}

// rateSentence says at what rate the current settings start to reject, or what fails before that.
func (a *answer) rateSentence() string {
	row, subject := a.table.Rows[0], "This broker"
	if a.Conf == "" {
		subject = "The store " + a.Base
	}
	if len(row.Runs) == 0 {
		return subject + " failed in every run of the confirmation."
	}
	rate, runs := chart.Short(row.Highest.Value)+" messages/s", "one run"
	if len(row.Runs) > 1 {
		runs = fmt.Sprintf("median of %d runs", len(row.Runs))
	}
	from := map[compare.Bound]string{compare.Exact: "at about ", compare.Below: "below ", compare.AtLeast: "somewhere above "}[row.Highest.Bound] + rate
	rejecting := slices.DeleteFunc(slices.Clone(row.Runs), func(r compare.RunRate) bool { return r.Failed() == nil || len(r.Failed().Rejections) == 0 })

	var text string
	switch {
	case 2*len(rejecting) > len(row.Runs):
		text = fmt.Sprintf("%s starts to reject %s, with %s (%s)", subject, from, symptom(rejecting[len(rejecting)/2].Failed()), runs)
	case len(row.Limit.Missed) == 0:
		text = fmt.Sprintf("%s takes at least %s (%s)", subject, rate, runs)
	default:
		text = fmt.Sprintf("%s starts to miss the objective for the %s %s (%s)", subject, objectivePart(row.Limit.Missed), from, runs)
	}
	first := slices.IndexFunc(row.Steps, func(s compare.Step) bool { return len(s.Rejections) > 0 })
	switch {
	case first < 0 && a.Conf != "":
		text += ", and it rejected nothing in any step"
	case first >= 0:
		text += fmt.Sprintf("; the lowest step with a rejection in any run offered %s", chart.Short(row.Steps[first].Offered))
	}
	return text + "."
}

// objectivePart names the first of the missed conditions, which must not be empty.
func objectivePart(missed []result.Condition) string {
	if missed[0] == result.NoFailedPut {
		return "success of all puts"
	}
	return string(missed[0])
}

// limitSentence says what limits the current settings.
func (a *answer) limitSentence() string {
	switch l := a.table.Rows[0].Limit; l.Resource {
	case "", compare.NotReached:
		return "The runs did not reach a limit."
	case compare.CannotTell:
		return fmt.Sprintf("No single resource explains that limit (%s).", l.Evidence)
	case compare.Generator:
		return fmt.Sprintf("The limit is the lab's own generator (%s), so the true rate may be higher.", l.Evidence)
	default:
		return fmt.Sprintf("It is limited by %s: %s.", l.Resource, l.Evidence)
	}
}

// remedySentence says what helps.
func (a *answer) remedySentence() string {
	c := a.candidate(a.Selected)
	switch {
	case a.recommends():
		row := a.table.Rows[1]
		text := fmt.Sprintf("Setting %s raises the highest rate to %s messages/s", c, rateText(row.Highest))
		if c.Waits {
			text += ", but it only turns rejections into waiting"
		}
		if c.Loss != "" {
			text += ", but " + c.Loss
		}
		return text + "."
	case a.Confirmation == "" && len(a.ranked())+len(a.untried()) > 0:
		return "Nothing is recommended yet, because the search is not complete."
	case a.Confirmation == "":
		return "No change is recommended, because no candidate could be measured."
	case isDisk(a.table.Rows[0].Limit):
		return "The disk is the limit, and no tried setting was shown to help; " + a.fasterDiskClause() + "."
	}
	return "No tried setting was shown to help, so no change is recommended."
}

// fasterDiskClause says what the runs on a faster disk gave.
func (a *answer) fasterDiskClause() string {
	trials := a.trialsOf(fasterDisk)
	switch {
	case len(trials) == 0:
		return "this search did not try a faster disk, which --disk can emulate"
	case a.dropped(fasterDisk) != "":
		return "a faster emulated disk could not be measured, for the reason below"
	}
	return fmt.Sprintf("an emulated disk that is %d times faster (%s) gave %s messages/s (limit: %s)",
		speedUp, a.fasterDisk(), ratesText(trials), trials[0].Limit.Resource)
}
