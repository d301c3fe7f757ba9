package study

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/scenario"
	"commitlab/bench/workload"
)

// WorkloadSpec selects the workload of the broker scenario. In a study file it is either a string,
// which is Source, or a mapping, which is Inline. The zero value selects the first of Workloads.
type WorkloadSpec struct {
	// Source is the name of a built-in workload or the path of a workload file. A path in a study
	// file is relative to that file.
	Source string           `json:"source,omitempty"`
	Inline *workload.Broker `json:"inline,omitempty"`
}

// UnmarshalYAML decodes a string or a mapping.
func (w *WorkloadSpec) UnmarshalYAML(decode func(any) error) error {
	var value any
	if err := decode(&value); err != nil {
		return err
	}
	*w = WorkloadSpec{}
	if _, ok := value.(map[string]any); ok {
		w.Inline = &workload.Broker{Name: "inline"}
		return decode(w.Inline)
	}
	return decode(&w.Source)
}

// Workloads lists the built-in workloads, starting with the default. Their files are in the
// directory named workloads.
var Workloads = []Entry{
	{Name: "small", Doc: "the reference workload with a smaller log, less memory and phases of about a second"},
	{Name: "reference", Doc: "50,000 messages/s on 64 queues, and a group that catches up on a log twice the size of memory"},
	{Name: "many-queues", Doc: "200 queues with skewed topics, mixed sizes, a tag filter and delayed messages, in 192 MiB"},
	{Name: "durable", Doc: "64 producers whose puts wait for the disk, while a group catches up"},
}

// load returns the workload without filling in its defaults. A relative path starts at dir.
func (w WorkloadSpec) load(dir string) (workload.Broker, error) {
	if w.Inline != nil {
		return *w.Inline, nil
	}
	source := cmp.Or(w.Source, Workloads[0].Name)
	var names []string
	for _, e := range Workloads {
		names = append(names, e.Name)
	}
	read, path := readFile, source
	if slices.Contains(names, source) {
		read, path = builtinFiles.ReadFile, "workloads/"+source+".yaml"
	} else if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	text, err := read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return workload.Broker{}, fmt.Errorf("workload %q is neither a file nor a built-in workload%s", path, scenario.Suggestion(source, names))
	}
	var b workload.Broker
	if err == nil {
		b, err = parseWorkload(text)
	}
	if err != nil {
		return b, fmt.Errorf("workload file %s: %w", path, err)
	}
	b.Name = cmp.Or(b.Name, strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
	return b, nil
}

// parseWorkload parses a workload file in this project's format or in that of the OpenMessaging
// Benchmark.
func parseWorkload(text []byte) (b workload.Broker, err error) {
	if !isOpenMessaging(text) {
		err = decodeYAML(text, &b)
		return b, err
	}
	var o openMessaging
	if err = decodeYAML(text, &o); err == nil {
		b, err = o.broker()
	}
	if err != nil {
		return b, fmt.Errorf("read as an OpenMessaging Benchmark workload: %w", err)
	}
	return b, nil
}
