package study

import (
	"bufio"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/peer"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
)

// binary is another build of loadgen, which runs the cells of the configurations
// that name it. Its options, their defaults and its named configurations are its
// own: they are read from what `loadgen list` prints there, since another commit
// may have options that this one has not.
type binary struct {
	path      string // absolute
	facts     result.Binary
	scenarios map[string]bool
	defaults  map[string]string            // by option
	configs   map[string]map[string]string // by name: the options that are not as by default
}

// listTime bounds how long a binary may take to list what it knows.
const listTimeout = 30 * time.Second

// openBinary reads what there is to know of the program at path.
func openBinary(path string) (*binary, error) {
	facts, err := BinaryFacts(path)
	if err != nil {
		return nil, err
	}
	out, err := list(path, "--format", "json")
	if err != nil {
		out, err = list(path) // it may be older
	}
	if err != nil {
		return nil, err
	}
	b := &binary{path: path, facts: facts, scenarios: map[string]bool{}, defaults: map[string]string{}, configs: map[string]map[string]string{}}
	var known Catalog
	if err := json.Unmarshal(out, &known); err == nil {
		b.addCatalog(known)
	} else {
		b.parseText(string(out))
	}
	if len(b.scenarios) == 0 || len(b.defaults) == 0 || len(b.configs) == 0 {
		return nil, fmt.Errorf("list the options of binary %s: its output lacks scenarios, options or configurations; is it a build of loadgen?", path)
	}
	return b, nil
}

// list returns what the program at path lists.
func list(path string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, append([]string{"list"}, args...)...)
	stderr := &peer.Tail{}
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list the options of binary %s: %w: %s", path, err, stderr)
	}
	return out, nil
}

// BinaryFacts identifies the program at path by its content and its commit.
func BinaryFacts(path string) (result.Binary, error) {
	f, err := os.Open(path)
	if err != nil {
		return result.Binary{}, fmt.Errorf("binary: %w", err)
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return result.Binary{}, fmt.Errorf("binary: read %s: %w", path, err)
	}
	facts := result.Binary{Name: filepath.Base(path), SHA256: hex.EncodeToString(sum.Sum(nil))}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return facts, fmt.Errorf("binary: %w", err)
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			facts.Revision = s.Value
		case "vcs.modified":
			facts.Modified = s.Value == "true"
		}
	}
	return facts, nil
}

// know takes what cells of a study can name.
func (b *binary) addCatalog(c Catalog) {
	for _, s := range c.Scenarios {
		b.scenarios[s.Name] = true
	}
	for _, o := range c.Options {
		b.defaults[o.Name] = o.Default
	}
	for _, named := range c.Configurations {
		if !named.Peer {
			b.configs[named.Name] = named.Set
		}
	}
}

// read takes the same from the text that `loadgen list` printed before it had a catalog:
// sections with a heading, an empty line between them, and one name in a line, with two
// blanks before it.
func (b *binary) parseText(text string) {
	section := ""
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		entry, ok := strings.CutPrefix(lines.Text(), "  ")
		if !ok {
			section = lines.Text()
			continue
		}
		name, rest, _ := strings.Cut(entry, " ")
		rest = strings.TrimSpace(rest)
		switch {
		case strings.HasPrefix(section, "Scenarios "):
			b.scenarios[name] = true
		case strings.HasPrefix(section, "Options (--set option=value)"):
			b.defaults[name] = rest
		case strings.HasPrefix(section, "Where configurations differ"):
			b.configs[name] = map[string]string{}
			for _, word := range strings.Fields(rest) {
				if key, value, ok := strings.Cut(word, "="); ok {
					b.configs[name][key] = value
				}
			}
		}
	}
}

// options returns what the binary's named configuration sets, with more settings
// put over it, as the JSON that its cells read: only what differs from its
// defaults, which it fills in itself.
func (b *binary) options(config string, settings ...map[string]string) (json.RawMessage, error) {
	named, ok := b.configs[config]
	if !ok {
		return nil, fmt.Errorf("binary %s: configuration %q does not exist there; want one of %v", b.facts.Name, config, slices.Sorted(maps.Keys(b.configs)))
	}
	all := map[string]any{}
	for _, set := range append([]map[string]string{named}, settings...) {
		for _, key := range slices.Sorted(maps.Keys(set)) {
			defaultValue, ok := b.defaults[key]
			if !ok {
				return nil, fmt.Errorf("binary %s: option %q does not exist there; it has %s",
					b.facts.Name, key, strings.Join(slices.Sorted(maps.Keys(b.defaults)), ", "))
			}
			var err error
			if all[key], err = optionValue(key, set[key], defaultValue); err != nil {
				return nil, fmt.Errorf("binary %s: %w", b.facts.Name, err)
			}
		}
	}
	return json.Marshal(all)
}

// optionValue reads a value as what the option's default is: a number, with the
// units of --set, or a text.
func optionValue(key, value, defaultValue string) (any, error) {
	if n, err := strconv.ParseInt(defaultValue, 10, 64); err != nil || strconv.FormatInt(n, 10) != defaultValue {
		return value, nil // a text, such as 04
	}
	return scenario.ParseNumber(key, value)
}

// asCell checks that the binary can run a scenario and returns the resolved
// options of a cell.
func (b *binary) cellOptions(scenarioName, config string, settings ...map[string]string) (json.RawMessage, error) {
	if !b.scenarios[scenarioName] {
		return nil, fmt.Errorf("binary %s: scenario %q does not exist there; it has %v", b.facts.Name, scenarioName, slices.Sorted(maps.Keys(b.scenarios)))
	}
	return b.options(config, settings...)
}

// binaryStudy is the study that a cell's own binary gets to read: that cell
// alone, and of the study file only what every build of loadgen knows.
func binaryStudy(study *result.Study, cell result.Cell) (result.Study, error) {
	spec, err := SpecOf(study)
	if err != nil {
		return result.Study{}, err
	}
	own := Spec{
		Name: spec.Name, Seed: spec.Seed, Blocks: spec.Blocks, Procs: spec.Procs, CPUs: spec.CPUs,
		Warmup: new(Duration(cell.WarmupNs)), Duration: Duration(cell.DurationNs), Cooldown: spec.Cooldown,
	}
	cell.Binary = nil
	s := result.Study{
		Name: study.Name, Start: study.Start, Seed: study.Seed, Blocks: study.Blocks,
		Cells: []result.Cell{cell}, Command: study.Command, Host: study.Host,
	}
	s.Spec, err = json.Marshal(own)
	return s, err
}

// binaryOf returns the path of the binary that runs a cell; "" is this program.
// A binary that is no longer the one that the study was planned with is an error.
func binaryOf(study *result.Study, cell result.Cell) (string, error) {
	if cell.Binary == nil {
		return "", nil
	}
	spec, err := SpecOf(study)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(spec.Configs, func(c ConfigSpec) bool { return c.Name == cell.Config })
	if i < 0 || spec.Configs[i].Binary == "" {
		return "", fmt.Errorf("configuration %s names no binary any more", cell.Config)
	}
	path := spec.Configs[i].Binary
	now, err := BinaryFacts(path)
	if err != nil {
		return "", err
	}
	if now.SHA256 != cell.Binary.SHA256 {
		return "", fmt.Errorf("binary %s has changed since the study was planned: its SHA-256 is %s, want %s; begin a new study", path, now.SHA256, cell.Binary.SHA256)
	}
	return path, nil
}
