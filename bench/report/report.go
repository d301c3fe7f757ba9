package report

import (
	"slices"
	"strings"

	"commitlab/bench/compare"
)

// Report renders an analysis. It is safe for concurrent use.
type Report struct {
	*compare.Analysis
	groups []*group
}

// group wraps a compare.Group, the configurations measured under one load, with the names and
// styles used to display it.
type group struct {
	*compare.Group
	styles map[string]string // CSS class by configuration label
	// headingParameters and exportParameters name the scenario parameters that must be shown to
	// tell this group from similar ones. The first list is for headings and the second for exported
	// data.
	headingParameters, exportParameters []string
}

// Load analyzes the study or run directories and returns their report.
func Load(paths ...string) (*Report, error) { return LoadWith(compare.Options{}, paths...) }

// LoadWith is like Load, but can choose another baseline and other metrics than the studies did.
func LoadWith(o compare.Options, paths ...string) (*Report, error) {
	a, err := o.Load(paths...)
	if err != nil {
		return nil, err
	}
	return New(a), nil
}

// New returns the report of an analysis.
func New(a *compare.Analysis) *Report {
	r := &Report{Analysis: a}
	var labels []string
	for _, g := range a.Groups {
		for _, c := range g.Cells {
			labels = append(labels, c.Label)
		}
	}
	styles := Classes(labels)
	for _, g := range a.Groups {
		r.groups = append(r.groups, &group{Group: g, styles: styles})
	}
	headings := distinguishingParameters(r.groups, (*group).heading)
	exports := distinguishingParameters(r.groups, (*group).benchKey)
	for _, g := range r.groups {
		g.headingParameters, g.exportParameters = headings[g], exports[g]
	}
	return r
}

// headingOf returns the heading of a group of the analysis, or "" if g is nil.
func (r *Report) headingOf(g *compare.Group) string {
	if i := slices.Index(r.Groups, g); i >= 0 {
		return r.groups[i].heading()
	}
	return ""
}

// heading returns the title of a group: its scenario, load, pressure and number of workers, plus
// the parameters that distinguish it from similar groups.
func (g *group) heading() string {
	parts := []string{g.shortHeading(), plural(g.Workers, "worker")}
	if name := g.Parameters["broker.name"]; name != "" {
		parts[1] = "workload " + name
	}
	for _, name := range g.headingParameters {
		if name == "maxBytes" && !g.Closed && len(g.headingParameters) > 1 {
			continue // it follows from the other parameters
		}
		parts = append(parts, parameter(name[strings.LastIndexByte(name, '.')+1:], g.Parameters[name]))
	}
	return strings.Join(parts, ", ")
}

// shortHeading returns the title of a report section: its scenario, request rate and background
// load.
func (g *group) shortHeading() string {
	text := g.Scenario + ", " + paceText(g.Pace, g.Closed)
	if g.Pressure != "" {
		text += ", under " + g.Pressure
	}
	return text
}
