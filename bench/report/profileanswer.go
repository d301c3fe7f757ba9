package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/explain/profile"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// A profileAnswer says in which functions a configuration differs from the baseline.
type profileAnswer struct {
	Title       string
	Summary     string // for the conclusion; empty unless a function stands out
	Activities  []changedActivity
	Notes       []string
	FlameGraphs []fact // the title and the path of each
}

// A changedActivity is an operation or a background loop, with its largest changes.
type changedActivity struct {
	Heading string
	Changes []changedCall
}

type changedCall struct{ Time, Use, Call, Detail string }

// shownChanges is the most that an answer lists for one activity.
const shownChanges = 3

func newProfileAnswer(base, other Profiled) profileAnswer {
	a := profileAnswer{Title: fmt.Sprintf("Functions of %s vs %s", other.Name, base.Name)}
	d := profile.Compare(base.runs, other.runs)
	if len(d.Kinds) == 0 {
		a.Notes = []string{"Not compared, because they have different kinds of profiles."}
		return a
	}
	a.Title += ", at " + base.rates()
	for _, changed := range d.Activities {
		activity := changedActivity{Heading: activityHeading(changed, other.Name)}
		// The order and the flame graphs use the time per append.
		if changed.Unit != profile.PerAppend && math.Abs(changed.TimePerAppend) >= 1 {
			activity.Heading += ", or " + sampledTime(changed.TimePerAppend) + " per append"
		}
		for _, c := range changed.Changes[:min(len(changed.Changes), shownChanges)] {
			activity.Changes = append(activity.Changes, describeChange(c))
		}
		if rest := changed.Changes[len(activity.Changes):]; len(rest) > 0 {
			var sum float64
			for _, c := range rest {
				sum += c.Time
			}
			activity.Changes = append(activity.Changes,
				changedCall{Time: signedTime(sum), Call: "in " + human.Count(len(rest), "smaller change")})
		}
		a.Activities = append(a.Activities, activity)
	}
	if d.KnowsNoise {
		a.Summary = summarizeChanges(d.Activities, other.Name)
	}
	if len(d.Activities) == 0 {
		a.Notes = append(a.Notes, "No function stands out from the noise.")
	}
	a.Notes = append(a.Notes, describeLimits(d.Limits))
	if !d.KnowsNoise {
		a.Notes = append(a.Notes, fmt.Sprintf("With fewer than %d profiled runs of each, the noise between runs is unknown, "+
			"so only a function whose time has halved or doubled is listed, and it may be chance.", profile.MinRuns))
	}
	if !slices.Contains(d.Kinds, profile.Wall) {
		a.Notes = append(a.Notes, "Waiting was not profiled; use --profile cpu,wall.")
	}
	return a
}

// summarizeChanges names the function with the largest change, which comes first. If that is a gain, it also
// names a loss of a similar size.
func summarizeChanges(activities []profile.ActivityChange, config string) string {
	const similar = 0.25
	if len(activities) == 0 || activities[0].Changes[0].Function == "" {
		return ""
	}
	describe := func(a profile.ActivityChange) string {
		return describeChange(a.Changes[0]).Call + ": " + activityHeading(a, config) + "."
	}
	text := "The profiles point to " + describe(activities[0])
	i := slices.IndexFunc(activities, func(a profile.ActivityChange) bool { return a.Time > 0 })
	if i > 0 && activities[i].TimePerAppend >= -similar*activities[0].TimePerAppend && activities[i].Changes[0].Function != "" {
		text += " The largest loss is in " + describe(activities[i])
	}
	return text
}

// profileConclusion returns the sentences that the profiles add to a conclusion.
func profileConclusion(answers []profileAnswer) (sentences []string) {
	for _, a := range answers {
		if a.Summary != "" {
			sentences = append(sentences, a.Summary)
		}
	}
	return sentences
}

// activityHeading returns a sentence such as "lookups take 24 µs more in new".
func activityHeading(a profile.ActivityChange, config string) string {
	amount := sampledTime(a.Time) + " more"
	if a.Time < 0 {
		amount = sampledTime(a.Time) + " less"
	}
	verb := "takes"
	if a.IsOperation {
		verb = "take"
	}
	if math.Abs(a.Time) < 1 { // its gains and its losses cancel out
		amount = "the same time"
	}
	if a.Name != string(a.Unit)+"s" {
		amount += " per " + string(a.Unit)
	}
	heading := fmt.Sprintf("%s %s %s in %s", a.Name, verb, amount, config)
	if !a.InTotal {
		heading += " in these functions (the total is unclear)"
	}
	return heading
}

func describeChange(c profile.Change) changedCall {
	described := changedCall{Time: signedTime(c.Time), Use: string(c.Use)}
	switch {
	case c.Function == "":
		described.Call = "spread over many functions"
	case c.Callee == "":
		described.Call = fmt.Sprintf("%s (%s)", c.Function, c.Position)
	default:
		described.Call = fmt.Sprintf("%s → %s (%s)", c.Function, c.Callee, c.Position)
	}
	var details []string
	switch {
	case c.TouchesMemory && c.Use == profile.Waiting:
		details = append(details, "page faults")
	case c.TouchesMemory:
		details = append(details, "page faults or copying")
	}
	if len(c.Callers) > 0 {
		details = append(details, "called by "+strings.Join(c.Callers, " ← "))
	}
	described.Detail = strings.Join(details, "; ")
	return described
}

// sampledTime formats the size of a time with two digits, which is all that samples can tell.
func sampledTime(ns float64) string {
	lastDigit := math.Pow(10, math.Floor(math.Log10(max(math.Abs(ns), 10)))-1)
	return chart.RoundDuration(math.Round(math.Abs(ns)/lastDigit) * lastDigit)
}

func signedTime(ns float64) string {
	if ns < 0 {
		return "-" + sampledTime(ns)
	}
	return "+" + sampledTime(ns)
}

func describeLimits(limits []profile.Limit) string {
	var inNew, inAny []string
	for _, l := range limits {
		inNew = append(inNew, fmt.Sprintf("%s per %s", sampledTime(l.InNewCall), l.Unit))
		inAny = append(inAny, sampledTime(l.InAnyCall))
	}
	return fmt.Sprintf("The smallest change that could have been seen is about %s. In the busiest functions, it is %s.",
		strings.Join(inNew, ", "), strings.Join(inAny, ", "))
}

// ProfileDifference writes the short answer on how the profiles of each configuration differ from
// those of the first.
func (out Terminal) ProfileDifference(w io.Writer, configs []Profiled) error {
	a := &answer{Terminal: out}
	for _, other := range configs[1:] {
		a.addProfiles(newProfileAnswer(configs[0], other))
	}
	return writeSections(w, a.sections...)
}

func (a *answer) addProfiles(answers ...profileAnswer) {
	for _, p := range answers {
		if p.Title != "" {
			a.addTitle(p.Title)
		}
		var timeWidth, useWidth int
		for _, activity := range p.Activities {
			for _, c := range activity.Changes {
				timeWidth, useWidth = max(timeWidth, textWidth(c.Time)), max(useWidth, textWidth(c.Use))
			}
		}
		var lines []string
		addRow := func(time, use, text string) {
			row := fmt.Sprintf("  %*s  %-*s  %s", timeWidth, time, useWidth, use, oneLine(text))
			lines = append(lines, strings.Split(wrap(row, a.Columns), "\n")...)
		}
		for _, activity := range p.Activities {
			lines = append(lines, strings.Split(wrap(oneLine(activity.Heading), a.Columns), "\n")...)
			for _, c := range activity.Changes {
				addRow(c.Time, c.Use, c.Call)
				if c.Detail != "" {
					addRow("", "", c.Detail)
				}
			}
		}
		if a.Markdown && lines != nil {
			lines = slices.Concat([]string{"```text"}, lines, []string{"```"})
		}
		a.sections = append(a.sections, lines)
		a.addProse(p.Notes...)
	}
}

// A profiledStudy holds the profiles of a study's configurations.
type profiledStudy struct {
	dir    string     // of the result, or of its first shard
	base   Profiled   // the baseline, or else the first configuration that has profiles
	others []Profiled // those with the same load
	notes  []string   // on what is not compared
}

// readProfiledStudy reads the profiles that belong to the first table of a study. It returns an empty
// value if the study has recorded none.
func readProfiledStudy(t *compare.Table) (s profiledStudy) {
	hasProfiles := func(dir string) bool { return subdirectories(filepath.Join(dir, result.ProfilesDir)) != nil }
	if !slices.ContainsFunc(t.Dirs, hasProfiles) {
		return s
	}
	s.dir = t.Dirs[0]
	for _, row := range t.Rows {
		name := row.Config
		var dirs []string
		for _, dir := range t.Dirs {
			dirs = append(dirs, filepath.Join(dir, result.ProfilesDir, name))
		}
		p, err := readProfiledConfig(dirs, profileKinds)
		if p.failed > 0 {
			s.notes = append(s.notes, fmt.Sprintf("%s of %s failed.", human.Count(p.failed, "profiled run"), name))
		}
		switch {
		case err != nil:
			s.notes = append(s.notes, fmt.Sprintf("The profiles of %s cannot be read: %v", name, err))
		case len(p.runs) == 0:
			s.notes = append(s.notes, name+" has recorded no profiles, so only its latencies are compared. "+
				"Other stores than the Go store, and its oldest builds, cannot be profiled.")
		case s.base.runs == nil:
			s.base = p
		case LoadDifference(s.base, p) != "":
			s.notes = append(s.notes, fmt.Sprintf("The functions of %s and %s are not compared, because their loads differ: %s.",
				s.base.Name, name, LoadDifference(s.base, p)))
		default:
			s.others = append(s.others, p)
		}
	}
	return s
}

// profileAnswers returns what the profiled runs of a study show, if it has any.
func profileAnswers(tables []*compare.Table) (answers []profileAnswer) {
	s := readProfiledStudy(tables[0])
	for _, other := range s.others {
		a := newProfileAnswer(s.base, other)
		if len(tables) > 1 {
			a.Title += cmp.Or(diskSuffix(tables[0]), " on the first disk")
		}
		for _, kind := range profileKinds {
			if path := s.flameGraphPath(other, kind); isFile(path) {
				a.FlameGraphs = append(a.FlameGraphs, fact{Name: flameGraphTitles[kind], Value: path})
			}
		}
		answers = append(answers, a)
	}
	if len(s.notes) > 0 {
		answers = append(answers, profileAnswer{Notes: s.notes})
	}
	return answers
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
