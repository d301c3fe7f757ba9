// Package enginestore runs this module's engine as a store of the lab. [Program] tells the
// generator how to start it, and [Serve] runs in the child process.
package enginestore

import (
	"fmt"
	"strings"

	"commitlab/bench/internal/configs"
	"commitlab/bench/target"
	"commitlab/engine"
)

// Program returns the program for one of configs.All, with the given overrides of its options; see
// Options. The executable must call Serve if its argument is "serve". The error lists every invalid
// setting.
func Program(executable, config string, overrides map[string]string) (target.Program, error) {
	var validNames []string
	for _, c := range configs.All {
		if c.Name != config {
			validNames = append(validNames, c.Name)
			continue
		}
		if err := setOptions(&c.Options, overrides); err != nil {
			return target.Program{}, err
		}
		// Only validate the options; the store resolves them itself.
		if _, err := c.Options.Resolve(); err != nil {
			return target.Program{}, err
		}
		return target.Program{Command: []string{executable, "serve"}, Settings: settingsOf(c.Options)}, nil
	}
	return target.Program{}, fmt.Errorf("the engine has no configuration %q; want one of %s",
		config, strings.Join(validNames, ", "))
}

// OptionsOf returns the engine options of p, with the defaults filled in. p must come from Program.
// The result does not reflect the workload, which later sets the log file size, the flush mode and
// the memory.
func OptionsOf(p target.Program) (engine.Options, error) {
	var o engine.Options
	if err := setOptions(&o, p.Settings); err != nil {
		return o, err
	}
	return o.Resolve()
}
