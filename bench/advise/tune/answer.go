package tune

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// An answer builds the text that Session.Answer returns.
type answer struct {
	*Session
	table *compare.Table // of the confirmation, or else of the first run
	text  strings.Builder
}

func (a *answer) say(format string, args ...any) {
	a.text.WriteString(report.Wrap(fmt.Sprintf(format, args...)) + "\n")
}

// Answer returns a printable summary of the search so far, or "" if nothing has been measured. It
// begins with three sentences: the highest rate, its limit, and what helps. Answer also writes the
// summary to the result directory, and after a confirmation its HTML report. If the summary
// recommends a change to a broker.conf, Answer writes a copy of that file with the change.
func (s *Session) Answer() (string, error) {
	if len(s.Trials) == 0 {
		return "", nil
	}
	r, err := result.Read(filepath.Join(s.dir, cmp.Or(s.Confirmation, s.Trials[0].Study)))
	if err != nil {
		return "", err
	}
	tables, err := compare.Analyze(r, current)
	if err != nil {
		return "", err
	}
	a := &answer{Session: s, table: tables[0]}
	// A run that the budget ended says nothing about its settings.
	a.table.Failures = slices.DeleteFunc(a.table.Failures, func(f compare.Failure) bool { return f.Status == result.Interrupted })
	a.say("%s", a.rateSentence())
	a.say("%s", a.limitSentence())
	a.say("%s", a.remedySentence())
	a.say("")
	err = cmp.Or(a.recommendation(), a.screening(), a.confirmation())
	a.say("The search took %s of its budget of %s.", a.Spent.Round(time.Second), a.Budget)
	return a.text.String(), cmp.Or(err, os.WriteFile(filepath.Join(s.dir, "answer.txt"), []byte(a.text.String()), 0o666))
}

// recommends reports whether the confirmation has shown that the selected candidate is better.
func (a *answer) recommends() bool { return a.Confirmation != "" && objection(a.table) == "" }

// label describes the trials of a name to the user.
func (s *search) label(name string) string {
	if name == fasterDisk {
		return "current settings on a faster disk"
	}
	return s.candidate(name).String()
}

func rateText(r compare.Rate) string {
	if r.Bound == compare.Exact {
		return chart.Short(r.Value)
	}
	return string(r.Bound) + " " + chart.Short(r.Value)
}

// screening adds the table of the screening runs. It then lists the candidates that only cause
// waiting, and those that were dropped, skipped or not tried.
func (a *answer) screening() error {
	var rows [][]string
	var remarks []string
	for _, c := range slices.Concat([]Candidate{{Name: current}}, a.Candidates, []Candidate{{Name: fasterDisk}}) {
		trials, label := a.trialsOf(c.Name), a.label(c.Name)
		switch why, _, _ := strings.Cut(a.dropped(c.Name), "\n"); {
		case c.Skipped != "":
			remarks = append(remarks, fmt.Sprintf("Skipped %s: %s.", label, c.Skipped))
		case why != "":
			remarks = append(remarks, fmt.Sprintf("Dropped %s: %s.", label, why))
		case len(trials) > 0:
			// Each further setting gets a line of its own, to keep the table narrow.
			lines := c.settings()
			if len(lines) == 0 {
				lines = []string{label}
			}
			rows = append(rows, []string{lines[0], ratesText(trials), trials[0].Symptom})
			for _, line := range lines[1:] {
				rows = append(rows, []string{"  and " + line, "", ""})
			}
			if c.Waits {
				remarks = append(remarks, fmt.Sprintf("%s only turns rejections into waiting; it makes no put faster.", label))
			}
		case c.Name != fasterDisk:
			remarks = append(remarks, fmt.Sprintf("Not tried: %s.", label))
		}
	}
	if a.Confirmation == "" { // otherwise its table has these
		remarks = slices.Concat(remarks, []string{fmt.Sprintf("Workload %s: %s", a.Workload.Name, a.Workload.Summary())}, a.table.Notes)
		for _, missing := range a.table.NotInEffect {
			remarks = append(remarks, missing.Line())
		}
	}
	err := report.Tabulate(&a.text, "Screening (too few runs for conclusions)", []string{"", "highest rates", "first failure"}, rows)
	for _, remark := range remarks {
		a.say("- %s", remark)
	}
	a.say("")
	return err
}

func ratesText(trials []trial) string {
	var rates []string
	for _, t := range trials {
		rates = append(rates, rateText(t.Rate))
	}
	return strings.Join(rates, ", ")
}

// confirmation adds the table of the confirmation study, if there is one.
func (a *answer) confirmation() error {
	if a.Confirmation == "" {
		return nil
	}
	if why := objection(a.table); why != "" {
		a.say("The best candidate was %s, but %s.\n", a.candidate(a.Selected), why)
	}
	tables, page := []*compare.Table{a.table}, filepath.Join(a.dir, a.Confirmation, report.PageFile)
	if err := cmp.Or(report.Text(&a.text, tables), report.WriteHTML(page, tables)); err != nil {
		return err
	}
	fmt.Fprintf(&a.text, "report: %s\n\n", page)
	return nil
}

// recommendation adds the recommended change, if there is one, and what it costs.
func (a *answer) recommendation() error {
	if !a.recommends() {
		return nil
	}
	c := a.candidate(a.Selected)
	a.say("Recommended: %s", c)
	a.say("  durability: %s", cmp.Or(c.Loss, "not weakened"))
	if c.Price != "" {
		a.say("  note: %s", c.Price)
	}
	if a.Conf == "" {
		fmt.Fprintf(&a.text, "\n--config %s --set %s\n\n", a.Base, strings.Join(c.settings(), " --set "))
		return nil
	}
	path, diff, err := a.writeConf(c.Set)
	if err != nil {
		return err
	}
	fmt.Fprintf(&a.text, "\n%s\nnew file: %s\n", diff, path)
	a.say("The new file contains only this change, so any problems of the original remain. Check it with 'loadgen doctor' and your broker's --memory, and then restart the broker.")
	a.say("")
	return nil
}

// objection returns why the candidate of a confirmation study is not recommended, or "" if it is.
func objection(t *compare.Table) string {
	candidate := t.Rows[1]
	for _, f := range t.Failures {
		if f.Config == candidate.Config {
			return fmt.Sprintf("its run in block %d ended as %s", f.Block, f.Status)
		}
	}
	switch verdict := cmp.Or(candidate.Verdict, compare.TooFewRuns); verdict {
	case compare.Better:
		return ""
	case compare.Inconclusive:
		return "its comparison is inconclusive, so a gain within the interval below is still possible"
	default:
		return fmt.Sprintf("its verdict is %q", verdict)
	}
}
