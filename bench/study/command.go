package study

import (
	"errors"
	"path/filepath"
	"strings"

	"commitlab/bench/peer"
)

// Command is a program and its leading arguments. A study file gives it as a list, or as one string
// that is split at spaces. No shell is involved.
type Command []string

// UnmarshalYAML decodes a list of strings or a single string. An empty command is an error.
func (c *Command) UnmarshalYAML(decode func(any) error) error {
	var line string
	if decode(&line) == nil {
		*c = strings.Fields(line)
	} else if err := decode((*[]string)(c)); err != nil {
		return err
	}
	if len(*c) == 0 {
		return errors.New("command: got nothing, want a program and its arguments")
	}
	return nil
}

// anchor makes the relative paths in the command absolute, starting from dir. These are the
// program, if its name has a slash, and the arguments that start with ./ or ../.
func (c Command) anchor(dir string) (err error) {
	for i, word := range c {
		isPath := strings.HasPrefix(word, "./") || strings.HasPrefix(word, "../") || i == 0 && strings.Contains(word, "/")
		if isPath && !filepath.IsAbs(word) {
			if c[i], err = filepath.Abs(filepath.Join(dir, word)); err != nil {
				return err
			}
		}
	}
	return nil
}

// commandOptions returns the options of a configuration that names its own peer program, after
// applying settings of the form key=value.
func (c ConfigSpec) commandOptions(settings []string) (*peer.Options, error) {
	config, err := peer.CommandConfig(c.Command)
	if err != nil {
		return nil, err
	}
	o, err := config.With(settings...)
	return &o, err
}
