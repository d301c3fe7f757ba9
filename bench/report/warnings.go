package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// warnings returns the failures and rejections of all tables, followed by their distinct notes.
func warnings(tables []*compare.Table) (sentences []string) {
	var notes []string
	for _, t := range tables {
		sentences = slices.Concat(sentences, describeFailures(t), firstRejections(t))
		notes = result.AppendNew(notes, t.Notes...)
	}
	return append(sentences, notes...)
}

// describeFailures returns one sentence for each configuration and failure status, with the number
// of such runs and the error of the first.
func describeFailures(t *compare.Table) (sentences []string) {
	const widestError = 240
	type kind struct {
		config string
		status result.Status
	}
	count := map[kind]int{}
	var firstOfKind []compare.Failure
	for _, f := range t.Failures {
		k := kind{f.Config, f.Status}
		if count[k] == 0 {
			firstOfKind = append(firstOfKind, f)
		}
		count[k]++
	}
	for _, f := range firstOfKind {
		runs := human.Count(count[kind{f.Config, f.Status}], "run")
		if !f.Valid {
			runs += ", excluded"
		}
		reason := Shorten(oneLine(f.Error), widestError)
		sentences = append(sentences, fmt.Sprintf("%s: %s (%s): %s", withDiskName(f.Config, t), f.Status, runs, reason))
	}
	return sentences
}

// firstRejections says, for each configuration that rejected appends, at which step it began and
// why.
func firstRejections(t *compare.Table) (sentences []string) {
	for _, row := range t.Rows {
		for _, s := range row.Steps {
			if len(s.Rejections) > 0 {
				sentences = append(sentences, fmt.Sprintf("%s first rejected appends at %s: %s",
					withDiskName(row.Config, t), formatOffered(t, s.Load), formatRejections(s.Rejections)))
				break
			}
		}
	}
	return sentences
}

// notInEffect lists the shortfalls of a study without duplicates. A shortfall is something that was
// requested but not in effect, such as mlock or the memory limit. There is one table per disk. If
// only some tables have a shortfall, the disk is added to its reason.
func notInEffect(tables []*compare.Table) []result.Shortfall {
	distinct := []result.Shortfall{} // encodes in JSON as [] rather than null
	for _, t := range tables {
		for _, s := range t.NotInEffect {
			if !allHaveShortfall(tables, s) {
				s.Reason += " (" + strings.TrimSpace(diskSuffix(t)) + ")"
			}
			if !hasShortfall(distinct, s) {
				distinct = append(distinct, s)
			}
		}
	}
	return distinct
}

func allHaveShortfall(tables []*compare.Table, s result.Shortfall) bool {
	for _, t := range tables {
		if !hasShortfall(t.NotInEffect, s) {
			return false
		}
	}
	return true
}

func hasShortfall(list []result.Shortfall, s result.Shortfall) bool {
	return slices.ContainsFunc(list, func(other result.Shortfall) bool { return other.Line() == s.Line() })
}

// shortfallLines returns a line for each feature that was requested but not in effect, such as
// mlock.
func shortfallLines(tables []*compare.Table) (lines []string) {
	for _, s := range notInEffect(tables) {
		lines = append(lines, oneLine(s.Line()))
	}
	return lines
}
