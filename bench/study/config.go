package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/internal/configs"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/target/rocketmq"
	"commitlab/bench/workload"
)

// A Config is a store together with its settings, as a study file gives it.
type Config struct {
	Name string `yaml:"name"`
	// Doc says in a few words what the configuration does, for the legend.
	Doc string `yaml:"doc"`
	// Base is a built-in configuration. Default: Name, or broker if Conf is set.
	Base string `yaml:"base"`
	// Command is a build of loadgen, or a program that speaks the protocol of package target. It
	// receives the settings of Base, which is optional here and must be a configuration of the engine.
	Command Command `yaml:"command"`
	// Conf is the path of a broker.conf, with which a whole broker is started.
	Conf string `yaml:"conf"`
	// Target is the HOST:PORT of a running broker, in place of all of these.
	Target string `yaml:"target"`
	// Set overrides settings of the store.
	Set map[string]string `yaml:"set"`
	// WarmUp lengthens the warm-up of Command, and ExtraMemory gives it room for its heap. See
	// target.Program.
	WarmUp      workload.Duration `yaml:"warmUp"`
	ExtraMemory workload.Bytes    `yaml:"extraMemory"`
	// Workload changes fields of the study's workload, and Pressure replaces the study's pressure.
	Workload *workload.Definition `yaml:"workload"`
	Pressure *string              `yaml:"pressure"`

	repeats string // the name to which SelectConfigs has added a number, if it has
	variant *result.Variant
}

// Command is a program and its arguments. A study file gives it as a list, or as one string that is
// split at spaces. No shell is involved.
type Command []string

// UnmarshalYAML decodes a list of strings or a single string. An empty command is an error.
func (c *Command) UnmarshalYAML(decode func(any) error) error {
	asList := (*[]string)(c)               // this type has no UnmarshalYAML, so decode does not recurse
	if err := decode(asList); err != nil { // not a list, so try a string
		var line string
		if err := decode(&line); err != nil {
			return err
		}
		*c = strings.Fields(line)
	}
	if len(*c) == 0 {
		return errors.New("command: got nothing, want a program and its arguments")
	}
	return nil
}

// A Base is a built-in configuration.
type Base struct {
	Name, Doc string
	kind      storeKind
}

type storeKind int

const (
	otherStore  storeKind = iota // a user's program, or a running broker
	engineStore                  // this module's engine
	fileStore                    // package filestore
	javaStore                    // RocketMQ
)

// Bases lists the built-in configurations.
func Bases() (all []Base) {
	for _, c := range configs.All {
		all = append(all, Base{Name: c.Name, Doc: c.Doc, kind: engineStore})
	}
	all = append(all, Base{
		Name: "file",
		Doc:  "pwrite and pread; less work, because queues and keys stay in memory",
		kind: fileStore,
	})
	for _, c := range rocketmq.Configs {
		all = append(all, Base{Name: c.Name, Doc: c.Doc, kind: javaStore})
	}
	return all
}

func findBase(name string) (Base, error) {
	var names []string
	for _, b := range Bases() {
		if b.Name == name {
			return b, nil
		}
		names = append(names, b.Name)
	}
	return Base{}, fmt.Errorf("unknown configuration %q%s", name,
		cmp.Or(enginestore.SettingHint(name, ""), workload.Suggestion(name, names)))
}

func isBuiltinConfig(name string) bool {
	_, err := findBase(name)
	return err == nil
}

// SelectConfigs replaces the configurations of s with one for each word. A word is the name of a
// configuration of s, the name of a built-in configuration, or the path of a program or a
// broker.conf. Repeated names are numbered: tuned, tuned-2, tuned-3.
func (s *Spec) SelectConfigs(words []string) {
	var selected []Config
	count := map[string]int{}
	for _, word := range words {
		c := s.configNamed(word)
		count[c.Name]++
		if count[c.Name] > 1 {
			c.repeats = c.Name
			c = c.renamed(fmt.Sprintf("%s-%d", c.Name, count[c.Name]))
		}
		selected = append(selected, c)
	}
	s.Configs = selected
}

// configNamed returns the configuration of s that is named word. If there is none, word is taken as
// the name of a built-in configuration, as the path of a program or a broker.conf, or else as the name
// of a configuration of the study techniques.
func (s *Spec) configNamed(word string) Config {
	for _, c := range s.Configs {
		if c.Name == word {
			return c
		}
	}
	mayBeFile := isPath(word) || isFile(word)
	if mayBeFile && !isBuiltinConfig(word) {
		return configOfFile(word)
	}
	techniques, _ := Load(techniquesStudy) // a test checks that it loads
	for _, c := range techniques.Configs {
		if c.Name == word && !isBuiltinConfig(word) {
			return c
		}
	}
	return Config{Name: word, Base: word} // an unknown base fails later, in Program
}

// WithSettings returns a copy of c with additional settings of the form key=value. Each setting is
// also appended to the copy's name, so that results distinguish the copy from c.
func (c Config) WithSettings(settings []string) (Config, error) {
	set := map[string]string{}
	maps.Copy(set, c.Set)
	for _, setting := range settings {
		key, value, ok := strings.Cut(setting, "=")
		if !ok || key == "" {
			return c, fmt.Errorf("got %q, want KEY=VALUE", setting)
		}
		set[key] = value
		c = c.renamed(safeName(cmp.Or(c.repeats, c.Name) + "+" + setting))
		c.repeats = ""
		c.Doc = "" // the setting may contradict it
	}
	c.Set = set
	return c, nil
}

// renamed returns a copy of c with another name, and with the same store and settings.
func (c Config) renamed(name string) Config {
	c.Base = c.baseName() // the default base depends on the old name
	c.Name = name
	return c
}

// baseName returns the name of the built-in configuration on which c is based. That is c.Base if it
// is set. Otherwise it depends on the kind of store, and is "" for a running broker or a custom
// program.
func (c Config) baseName() string {
	isRunningBroker := c.Target != ""
	isCustomProgram := len(c.Command) > 0 && !isBuiltinConfig(c.Name)
	switch {
	case isRunningBroker || isCustomProgram:
		return c.Base
	case c.Conf != "": // a broker.conf
		return cmp.Or(c.Base, rocketmq.Broker)
	}
	return cmp.Or(c.Base, c.Name)
}

// resolvePaths resolves the relative paths of c against dir. The paths are c.Conf, the program of
// c.Command if its name has a slash, and the arguments that start with ./ or ../.
func (c *Config) resolvePaths(dir string) (err error) {
	if c.Conf != "" {
		c.Conf = resolvePath(dir, c.Conf)
	}
	for i, word := range c.Command {
		isRelative := strings.HasPrefix(word, "./") || strings.HasPrefix(word, "../")
		isProgramPath := i == 0 && strings.Contains(word, "/")
		if isRelative || isProgramPath {
			c.Command[i], err = filepath.Abs(resolvePath(dir, word))
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// resolve validates c, and converts it to the form that is stored with the results. A broker.conf
// is replaced with the settings in it. The notes tell the user which settings will not apply.
//
// resolved is usable even with an error, so that the caller can check the study for more mistakes.
func (c Config) resolve(w workload.Spec) (resolved result.Config, notes []string, err error) {
	resolved = result.Config{
		Name:    c.Name,
		Base:    c.baseName(),
		Command: c.Command,
		IsBuild: servesEngine(c.Command),
		Build:   host.BuildOf(loadgenBuild(c.Command)),
		Target:  c.Target,
		Set:     c.Set,
		Purpose: c.Doc,
		Variant: c.variant,

		WarmUp:           time.Duration(c.WarmUp),
		ExtraMemoryBytes: int64(c.ExtraMemory),
	}
	if c.Pressure != nil {
		pressure, err := machine.ParsePressure(*c.Pressure)
		if err != nil {
			return resolved, nil, err
		}
		resolved.Pressure = new(pressure.String())
	}
	if c.Workload != nil {
		if w, err = c.Workload.Apply(w); err != nil {
			return resolved, nil, fmt.Errorf("workload: %w", err)
		}
		described, err := describeWorkload(w)
		if err != nil {
			return resolved, nil, err
		}
		resolved.Workload = &described
	}
	if err := c.check(w); err != nil {
		return resolved, nil, err
	}
	if c.Target != "" { // a running broker
		note := c.Name + ": the broker's own memory, flush mode and retention apply, not the workload's"
		return resolved, []string{note}, c.checkTarget()
	}
	if c.Conf != "" {
		resolved.Set, notes, err = confSettings(c, w)
	}
	base, _ := findBase(resolved.Base) // an unknown base is reported later, by Program
	resolved.Doc = base.Doc
	resolved.RequiredFeatures = requiredTechniques(resolved)
	if err != nil || base.kind != javaStore {
		return resolved, notes, err
	}
	defaults, err := rocketmq.Check(base.Name, c.Set)
	for _, setting := range defaults {
		notes = append(notes, setting+" is RocketMQ's default")
	}
	return resolved, append(notes, priceNotes(resolved, w)...), err
}

// check returns an error if the name of c is invalid, or if its fields contradict each other or
// the workload.
func (c Config) check(w workload.Spec) error {
	if err := checkName(c.Name); err != nil {
		return err
	}
	hasOwnSettings := c.baseName() != c.Name || len(c.Set) > 0 || c.Conf != ""
	switch {
	case len(c.Command) > 0 && c.Conf != "":
		return errors.New("command cannot be combined with conf")
	case len(c.Command) == 0 && (c.WarmUp != 0 || c.ExtraMemory != 0):
		return errors.New("warmUp and extraMemory need a command; the built-in stores get what they need")
	case isBuiltinConfig(c.Name) && hasOwnSettings:
		return errors.New("this name is built in and stands for other settings; " +
			"choose another name, and use base to start from a built-in configuration")
	case c.baseName() == "rocketmq" && w.DelayedShare > 0:
		return errors.New("the workload has delayed messages, which the store of RocketMQ 5 does not deliver; " +
			"use broker or rocketmq-4")
	case c.baseName() == "file" && w.DelayedShare > 0:
		return errors.New("the workload has delayed messages, which file does not support")
	}
	return nil
}

// Program validates a configuration and returns how to start its store. The executable is loadgen,
// which serves the Go stores. The first call for a version of RocketMQ builds it, which takes about a
// minute. The error wraps [target.ErrUnavailable] if the store cannot run on this machine.
func Program(ctx context.Context, executable string, c result.Config) (target.Program, error) {
	if c.Target != "" { // a running broker, which needs no starting
		return target.Program{Address: c.Target, WarmUp: rocketmq.WarmUp}, nil
	}
	if len(c.Command) > 0 {
		program, err := commandProgram(c)
		program.WarmUp, program.ExtraMemoryBytes = c.WarmUp, c.ExtraMemoryBytes
		return program, err
	}
	base, err := findBase(c.Base)
	switch {
	case err != nil:
		return target.Program{}, err
	case base.kind == engineStore:
		return enginestore.Program(executable, c.Base, c.Set)
	case base.kind == fileStore && len(c.Set) > 0:
		return target.Program{}, errors.New("file has no settings")
	case base.kind == fileStore:
		return target.Program{Command: []string{executable, "serve", "file"}}, nil
	}
	return rocketmq.Program(ctx, c.Base, c.Set)
}

// commandProgram returns how to start a store that the user supplies as c.Command. The store
// receives the settings in c.Set. If c has a base, they are applied on top of the Go store's
// settings for that base.
func commandProgram(c result.Config) (target.Program, error) {
	if _, err := exec.LookPath(c.Command[0]); err != nil {
		return target.Program{}, err
	}
	if c.Base == "" {
		return target.Program{Command: withServe(c.Command), Settings: c.Set}, nil
	}
	// Describe the Go store to get its settings, and then substitute the user's command.
	program, err := enginestore.Program(c.Command[0], c.Base, c.Set)
	if err != nil {
		return target.Program{}, fmt.Errorf("command with the settings of %s: %w", c.Base, err)
	}
	program.Command = withServe(c.Command)
	return program, nil
}

// The names of studies and configurations become names of directories.
var unsafeInName = regexp.MustCompile(`^[.-]|[^\pL\pN_.+=-]`)

const maxNameBytes = 200

func safeName(name string) string { return unsafeInName.ReplaceAllString(name, "_") }

// checkName returns an error unless name is safe to use as the name of a directory.
func checkName(name string) error {
	if name == "" || len(name) > maxNameBytes || name != safeName(name) {
		return fmt.Errorf("name: got %q, want 1 to %d letters, digits and _.+=-, without a dot or dash at the start",
			name, maxNameBytes)
	}
	return nil
}
