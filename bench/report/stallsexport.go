package report

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"commitlab/bench/explain"
	"commitlab/bench/internal/textfile"
	"commitlab/bench/result"
)

// stallsProfileSuffix follows the configuration in the name of its profile.
const stallsProfileSuffix = ".stalls.pprof"

var unsafeInFileName = regexp.MustCompile(`^[.-]|[^\w.=+-]+`)

// SaveStalls writes stalls.txt, stalls.json, the page, and CONFIG.stalls.pprof for each trace that
// has a profile. It creates dir if necessary. If one file fails, it still writes the others.
func SaveStalls(dir, title string, traced []Traced) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	var errs []error
	save := func(name string, write func(io.Writer) error) {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			errs = append(errs, err)
			return
		}
		if err := writeFile(filepath.Join(dir, name), b.Bytes()); err != nil {
			errs = append(errs, err)
		}
	}
	save(textfile.StallsFile, func(w io.Writer) error { return StallsJSON(w, traced) })
	save("stalls.txt", func(w io.Writer) error { return Terminal{Columns: lineWidth}.Stalls(w, traced) })
	save(PageFile, func(w io.Writer) error { return StallsHTML(w, title, traced) })
	usedNames := map[string]bool{}
	for _, t := range withExplanation(traced) {
		if t.Explanation.Profile == nil {
			continue
		}
		name := unsafeInFileName.ReplaceAllString(t.name(), "_")
		for usedNames[name] { // the replacement can make two names equal
			name += "_"
		}
		usedNames[name] = true
		save(name+stallsProfileSuffix, t.Explanation.Profile.Write)
	}
	return errors.Join(errs...)
}

type jsonTotal struct {
	Config string `json:"config"`
	explain.Total
}

type jsonTrace struct {
	Config     string                   `json:"config"`
	Failure    string                   `json:"failure,omitempty"`
	Conclusion string                   `json:"conclusion,omitempty"`
	Unseen     []string                 `json:"unseen,omitempty"`
	Threshold  time.Duration            `json:"threshold_ns,omitempty"`
	Start      time.Time                `json:"start,omitzero"`
	Duration   time.Duration            `json:"duration_ns"`
	LostEvents uint64                   `json:"lost_events"`
	Exited     bool                     `json:"exited,omitempty"`
	SlowCalls  map[string]time.Duration `json:"slow_calls_ns,omitempty"`
	NamedShare map[string]float64       `json:"named_share,omitempty"`
	Longest    []jsonStall              `json:"longest"`
	Run        *result.Run              `json:"run,omitempty"`
}

type jsonStall struct {
	Time time.Time `json:"time"`
	explain.Stall
}

// StallsJSON writes an object with two lists. "stalls" has the time that each operation lost to
// each cause, however small. "configs" has the rest of each trace, with the record of its run.
func StallsJSON(w io.Writer, traced []Traced) error {
	stalls, configs := []jsonTotal{}, []jsonTrace{} // encode as [] rather than null
	for _, t := range traced {
		configs = append(configs, newJSONTrace(t))
	}
	for _, t := range withExplanation(traced) {
		for _, total := range t.Explanation.Totals {
			stalls = append(stalls, jsonTotal{t.Config, total})
		}
	}
	return writeJSON(w, struct {
		Stalls  []jsonTotal `json:"stalls"`
		Configs []jsonTrace `json:"configs"`
	}{stalls, configs})
}

// newJSONTrace converts a trace for the export. One without an explanation has only its name, its
// failure and its run. Longest is never nil, so that it does not encode as null.
func newJSONTrace(t Traced) jsonTrace {
	j := jsonTrace{Config: t.Config, Failure: t.Failure, Run: t.Run, Longest: []jsonStall{}}
	e := t.Explanation
	if e == nil {
		return j
	}
	j.Conclusion, _ = t.Conclusion()
	j.Unseen = e.Unseen
	j.Threshold = e.Threshold
	j.Start = e.Start
	j.Duration = e.Duration
	j.LostEvents = e.LostEvents
	j.Exited = e.Exited
	j.SlowCalls = e.SlowCalls
	j.NamedShare = map[string]float64{}
	for operation := range e.SlowCalls {
		share, measured := e.NamedShare(operation)
		if measured {
			j.NamedShare[operation] = share
		}
	}
	for _, s := range longestFirst(e.Longest) {
		j.Longest = append(j.Longest, jsonStall{e.Start.Add(s.At), s})
	}
	return j
}
