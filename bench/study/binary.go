package study

import (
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

// binary describes another build of loadgen, which a study file can select in order to compare two
// commits. Its options and configurations may differ from those of this build, so they are read
// from its `loadgen list` output.
type binary struct {
	facts     result.Binary
	scenarios map[string]bool
	defaults  map[string]string            // option name -> default value
	configs   map[string]map[string]string // configuration name -> non-default options
}

// listTimeout is how long another build of loadgen may take to run its list command.
const listTimeout = 30 * time.Second

// openBinary identifies the loadgen build at path and asks it for its scenarios, options and
// configurations.
func openBinary(path string) (*binary, error) {
	facts, err := BinaryFacts(path)
	if err != nil {
		return nil, err
	}
	known, err := catalogOf(path)
	if err != nil {
		return nil, err
	}
	b := &binary{facts: facts, scenarios: map[string]bool{}, defaults: map[string]string{}, configs: map[string]map[string]string{}}
	b.addCatalog(known)
	if len(b.scenarios) == 0 || len(b.defaults) == 0 || len(b.configs) == 0 {
		return nil, fmt.Errorf("run %s list: the output has no scenarios, options or configurations; is the program a build of loadgen?", path)
	}
	return b, nil
}

// catalogOf runs `loadgen list` with the executable at path, and returns the scenarios, options and
// configurations that the command prints.
func catalogOf(path string) (c Catalog, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, "list", "--format", "json")
	stderr := &peer.Tail{}
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		return c, fmt.Errorf("run %s: %w: %s", cmd, err, stderr)
	}
	if err := json.Unmarshal(out, &c); err != nil {
		return c, fmt.Errorf("run %s: cannot parse the output as JSON: %w; check that the program is a build of loadgen", cmd, err)
	}
	return c, nil
}

// BinaryFacts returns the file name, SHA-256 hash and source commit of the Go program at path.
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

// addCatalog records the scenarios, options and configurations that a study file can refer to.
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

// options returns, as JSON, the options of a named configuration of the other loadgen build, with
// the given overrides applied. Options that are not set explicitly are omitted, so that the other
// build uses its own defaults.
func (b *binary) options(config string, settings ...map[string]string) (json.RawMessage, error) {
	named, ok := b.configs[config]
	if !ok {
		return nil, fmt.Errorf("binary %s has no configuration %q; want one of %v", b.facts.Name, config, slices.Sorted(maps.Keys(b.configs)))
	}
	all := map[string]any{}
	for _, set := range append([]map[string]string{named}, settings...) {
		for _, key := range slices.Sorted(maps.Keys(set)) {
			defaultValue, ok := b.defaults[key]
			if !ok {
				return nil, fmt.Errorf("binary %s has no option %q; want one of %s",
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

// optionValue converts the text of an option to a number or a string, whichever the option's
// default value is. A number may have any unit that --set accepts.
func optionValue(key, value, defaultValue string) (any, error) {
	if n, err := strconv.ParseInt(defaultValue, 10, 64); err != nil || strconv.FormatInt(n, 10) != defaultValue {
		return value, nil // a string, such as 04
	}
	return scenario.ParseNumber(key, value)
}

// cellOptions checks that the other loadgen build supports the scenario, and returns the options of
// the named configuration as JSON.
func (b *binary) cellOptions(scenarioName, config string, settings ...map[string]string) (json.RawMessage, error) {
	if !b.scenarios[scenarioName] {
		return nil, fmt.Errorf("binary %s has no scenario %q; want one of %v", b.facts.Name, scenarioName, slices.Sorted(maps.Keys(b.scenarios)))
	}
	return b.options(config, settings...)
}

// binaryOf returns the path of the loadgen build that runs the given configuration, or "" for this
// program. It returns an error if that file has changed since the study was planned.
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
		return "", fmt.Errorf("configuration %s was planned with another binary, but the saved study does not contain its path", cell.Config)
	}
	path := spec.Configs[i].Binary
	now, err := BinaryFacts(path)
	if err != nil {
		return "", err
	}
	if now.SHA256 != cell.Binary.SHA256 {
		return "", fmt.Errorf("binary %s has changed since the study was planned: its SHA-256 is %s, want %s; start a new study", path, now.SHA256, cell.Binary.SHA256)
	}
	return path, nil
}
