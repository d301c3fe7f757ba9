package compare

import (
	"cmp"
	"slices"
	"strings"

	"commitlab/bench/compare/internal/latencyfile"
	"commitlab/bench/result"
)

// A Tag is one kind of request in the files of other tools.
type Tag struct {
	Name     string
	Outcomes []Outcomes  // of each side
	Latency  *Comparison // nil unless the latencies are compared

	tally
	role     latencyfile.Role
	isTotal  bool        // of the requests of a whole file
	deficits [][]Deficit // of each side
}

// HasUndoneWork reports whether any request of t failed or was dropped, or a side served fewer.
func (t *Tag) HasUndoneWork() bool {
	return t.ServedLess() || slices.ContainsFunc(t.Outcomes, func(o Outcomes) bool { return o.Failed+o.Dropped > 0 })
}

// ServedLess reports whether a side other than the baseline served less of t, and not because it failed.
func (t *Tag) ServedLess() bool {
	return slices.ContainsFunc(slices.Concat(t.deficits[1:]...), func(d Deficit) bool { return !d.Kind.IsShare() })
}

// countWork fills in s.Tags and s.Work. groups holds the tags of each source that have latencies.
func (s *Sources) countWork(sources []Source, logsBySource [][]log, groups []map[string]group) {
	tags, totals := map[string]*Tag{}, map[string]*Tag{}
	names := pairedNames(sources, logsBySource, groups)
	for side, logs := range logsBySource {
		s.addTotals(totals, side, logs, sources[side].Tag != "")
		s.addTags(tags, side, logs, sources[side].Tag, names)
	}
	var all []*Tag
	for _, byName := range []map[string]*Tag{totals, tags} {
		for _, name := range sortedKeys(byName) {
			t := byName[name]
			t.risk = workRisk / float64(len(byName)*max(len(sources)-1, 1))
			if total := totals[""]; total != nil {
				t.reference = &total.tally
			}
			t.addRunsWithout(logsBySource)
			t.weigh()
			all = append(all, t)
		}
	}
	s.Tags, s.totals = all[len(totals):], all[:len(totals)]
	s.excuseRenamedTags()
	s.Work = &Comparison{Subject: Untagged}
	for side, name := range s.Names {
		s.Work.Sides = append(s.Work.Sides, Side{Name: name, Deficits: mainDeficits(all, side)})
	}
	for _, t := range s.totals {
		if !slices.ContainsFunc(t.Outcomes, func(o Outcomes) bool { return o.Share(Failed) < 0.5 }) {
			s.missingData = append(s.missingData, "Most "+t.operation+" failed on all sides")
		}
	}
}

// excuseRenamedTags removes the deficits of the tags that a side does not have at all, if it sent other
// requests in their place. They are then reported as not compared.
func (s *Sources) excuseRenamedTags() {
	for side := 1; side < len(s.Names); side++ {
		isNew := func(t *Tag) bool { return t.Outcomes[0].all() == 0 && t.Outcomes[side].Served > 0 }
		if !slices.ContainsFunc(s.Tags, isNew) || slices.ContainsFunc(s.totals, func(t *Tag) bool { return t.hasDeficit(side) }) {
			continue
		}
		for _, t := range s.Tags {
			if t.Outcomes[side].all() == 0 && t.role < latencyfile.Outcome {
				t.deficits[side] = nil
			}
		}
	}
}

// pairedNames returns the common name for the tags of sources that have only one each; see commonNames.
func pairedNames(sources []Source, logsBySource [][]log, groups []map[string]group) map[string]string {
	var sole []string
	for _, tags := range groups {
		if len(tags) != 1 {
			return nil
		}
		sole = append(sole, sortedKeys(tags)...)
	}
	names := map[string]string{}
	for i, logs := range logsBySource {
		for _, other := range sole {
			hasFailed := func(l log) bool { return l.Kinds[other] != nil }
			if other != sole[i] && sources[i].Tag == "" && slices.ContainsFunc(logs, hasFailed) {
				return nil
			}
		}
		names[sole[i]] = strings.Join(distinctByFrequency(sole), " and ")
	}
	return names
}

// tagIn returns the tag with a name, which it adds if necessary.
func (s *Sources) tagIn(tags map[string]*Tag, name, noun string) *Tag {
	if tags[name] == nil {
		if noun == "" {
			noun = strings.TrimSuffix("requests of "+strings.TrimPrefix(name, Untagged), " of ")
		}
		tags[name] = &Tag{Name: name, tally: tally{operation: noun, counted: true}}
		tags[name].Sides = make([]Side, len(s.Names))
	}
	return tags[name]
}

func (t *Tag) addRun(side int, w latencyfile.Work) {
	t.Sides[side].work = append(t.Sides[side].work,
		work{operation: t.operation, succeeded: w.Served, failed: w.Failed, dropped: w.Dropped, rate: w.Rate})
}

// addTotals adds the requests of each log. If a tag is selected, only their failures count.
func (s *Sources) addTotals(totals map[string]*Tag, side int, logs []log, onlyFailures bool) {
	for _, l := range logs {
		if l.Metric != logs[0].Metric { // fio logs each request once for each metric
			continue
		}
		t, w := s.tagIn(totals, strings.TrimSuffix(l.tagPrefix+l.Operation, "/"), ""), l.Work
		t.isTotal, t.counted = true, t.counted && l.HasAllRequests && !onlyFailures
		if onlyFailures {
			w.Rate = 0
		}
		t.addRun(side, w)
	}
}

// addTags adds the work of each tag in each log that should have it. If one is selected, it keeps besides
// only those that judge all requests.
func (s *Sources) addTags(tags map[string]*Tag, side int, logs []log, selected string, names map[string]string) {
	type place struct {
		logKind
		tag string
	}
	kinds, done := kindsOf(logs), map[place]bool{}
	for i, first := range logs {
		for _, tag := range sortedKeys(first.Kinds) {
			k, name := first.Kinds[tag], first.fullTag(tag)
			if done[place{kinds[i], tag}] || selected != "" && name != selected && k.Role < latencyfile.Outcome {
				continue
			}
			done[place{kinds[i], tag}] = true
			t := s.tagIn(tags, cmp.Or(names[name], name), k.Noun)
			t.role = max(t.role, k.Role)
			for j, l := range logs {
				if kinds[j] == kinds[i] {
					t.counted = t.counted && l.HasAllRequests
					t.addRun(side, l.workOf(tag, name == selected))
				}
			}
		}
	}
}

// workOf returns the work of a tag. withRate gives it its share of the file's rate, if it has none of its own.
func (l log) workOf(tag string, withRate bool) (w latencyfile.Work) {
	if k := l.Kinds[tag]; k != nil {
		w = k.Work
	}
	if withRate && w.Rate == 0 && l.Served > 0 {
		w.Rate = l.Rate * float64(w.Served) / float64(l.Served)
	}
	return w
}

// addRunsWithout gives a side that never has the tag runs that served nothing. A counter of failures says
// nothing about the other requests, so they count as served.
func (t *Tag) addRunsWithout(logsBySource [][]log) {
	runs, onlyFailures := 0, true
	for side := range t.Sides {
		runs, onlyFailures = max(runs, len(t.Sides[side].work)), onlyFailures && t.sum(side).Served == 0
	}
	t.counted = t.counted && t.role != latencyfile.Counter
	for side, logs := range logsBySource {
		if t.Sides[side].work == nil {
			t.counted = t.counted && logs[0].HasAllRequests
			for range min(runs, len(logs)) {
				t.addRun(side, latencyfile.Work{})
			}
		}
		for i, w := range t.Sides[side].work {
			if t.role == latencyfile.Counter && onlyFailures && i < len(logs) {
				t.Sides[side].work[i].succeeded = max(logs[i].Served+logs[i].Failed-w.failed, 0)
			}
		}
	}
}

// weigh finds the deficits of each side against the baseline, and those of the baseline against the first
// side with which it has any. It adds the failures that are worth a mention although they are no deficit.
func (t *Tag) weigh() {
	t.deficits = make([][]Deficit, len(t.Sides))
	for side := range t.Sides {
		t.Outcomes = append(t.Outcomes, t.sum(side))
		if side > 0 {
			t.deficits[side] = t.findDeficits(side, 0)
		}
		if side > 0 && t.deficits[0] == nil && t.sum(0).all() > 0 { // otherwise the tag is new
			t.deficits[0] = t.findDeficits(0, side)
		}
	}
	for _, kind := range []DeficitKind{Failed, Dropped} {
		least := 0.5
		if t.isTotal || kind == Dropped || t.role >= latencyfile.Outcome {
			least = notableShare
		}
		if slices.ContainsFunc(slices.Concat(t.deficits...), func(d Deficit) bool { return d.Kind == kind }) {
			continue
		}
		for side := min(1, len(t.Sides)-1); side < len(t.Sides); side++ {
			if share := t.Outcomes[side].Share(kind); share >= least {
				t.deficits[side] = append(t.deficits[side], Deficit{
					Kind: kind, Operation: t.operation, Value: share, OtherValue: t.Outcomes[0].Share(kind), Shared: true,
				})
			}
		}
	}
}

// hasDeficit reports whether a side has a deficit in the tag.
func (t *Tag) hasDeficit(side int) bool { return t.lostShare(side) > 0 }

func (t *Tag) lostShare(side int) (largest float64) {
	for _, d := range t.deficits[side] {
		largest = max(largest, d.lostShare())
	}
	return largest
}

// mainDeficits returns the deficits of a side, the largest first, and without those that repeat others. A total
// comes first if it stands for many tags, and is left out if a few tags explain it.
func mainDeficits(tags []*Tag, side int) []Deficit {
	const few = 3
	var ofTotals, ofRequests, ofOthers []Deficit
	for _, t := range tags {
		for _, d := range t.deficits[side] {
			switch {
			case t.isTotal:
				ofTotals = append(ofTotals, d)
			case t.role == latencyfile.Request || t.role >= latencyfile.Outcome && d.Kind.IsShare():
				ofRequests = append(ofRequests, d)
			default:
				ofOthers = append(ofOthers, d)
			}
		}
	}
	covering := func(deficits []Deficit, d Deficit) int {
		return len(filter(deficits, func(other Deficit) bool {
			return other.Kind == d.Kind && other.Shared == d.Shared && (d.Estimate || !other.Estimate)
		}))
	}
	ofOthers = filter(ofOthers, func(d Deficit) bool { return covering(slices.Concat(ofTotals, ofRequests), d) == 0 })
	ofTotals = filter(ofTotals, func(d Deficit) bool { n := covering(ofRequests, d); return n == 0 || n > few })
	ofTags := filter(append(ofRequests, ofOthers...), func(d Deficit) bool {
		asLarge := filter(ofTotals, func(total Deficit) bool { return d.lostShare() <= total.lostShare()+sameTolerance })
		return d.Kind.IsShare() || covering(asLarge, d) == 0
	})
	slices.SortStableFunc(ofTags, func(a, b Deficit) int { return cmp.Compare(b.lostShare(), a.lostShare()) })
	all := result.AppendNew(ofTotals, ofTags...)
	shared := filter(all, func(d Deficit) bool { return d.Shared })
	return append(filter(all, func(d Deficit) bool { return !d.Shared }), shared...)
}
