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
		sentences = slices.Concat(sentences, failures(t), firstRejections(t))
		notes = result.AppendNew(notes, t.Notes...)
	}
	return append(sentences, notes...)
}

// failures returns one sentence for each way in which runs failed.
func failures(t *compare.Table) (sentences []string) {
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
		sentences = append(sentences, fmt.Sprintf("%s: %s (%s): %s", onDisk(f.Config, t), f.Status, runs, reason))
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
					onDisk(row.Config, t), offered(t, s.Load), rejections(s.Rejections)))
				break
			}
		}
	}
	return sentences
}

// notInEffect returns what was asked for but was not in effect. A shortfall that several disks
// share appears once.
func notInEffect(tables []*compare.Table) []result.Shortfall {
	all := []result.Shortfall{}
	for _, t := range tables {
		for _, s := range t.NotInEffect {
			unaffected := func(other *compare.Table) bool { return !hasShortfall(other.NotInEffect, s) }
			if slices.ContainsFunc(tables, unaffected) {
				s.Reason += " (" + strings.TrimSpace(onDisk("", t)) + ")"
			}
			if !hasShortfall(all, s) {
				all = append(all, s)
			}
		}
	}
	return all
}

func hasShortfall(list []result.Shortfall, s result.Shortfall) bool {
	return slices.ContainsFunc(list, func(other result.Shortfall) bool { return other.Line() == s.Line() })
}

// shortfallLines has one line for each element of notInEffect.
func shortfallLines(tables []*compare.Table) (lines []string) {
	for _, s := range notInEffect(tables) {
		lines = append(lines, oneLine(s.Line()))
	}
	return lines
}
