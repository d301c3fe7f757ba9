package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

// Help, tables and prose fit into a terminal of 80 columns. Errors, progress lines and dumps are
// not wrapped, so that they can be searched and copied.
func TestOutput_Fits80Columns(t *testing.T) {
	skipIfShort(t)
	store := sampleStore(t)
	t.Chdir(t.TempDir()) // so that result paths are relative
	commands := [][]string{
		{"list"}, {"list", "--options"}, {"doctor"},
		{"store", "stat", store},
	}
	parser, err := console{}.program().Parser()
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range parser.Model.Leaves(true) {
		commands = append(commands, append(strings.Fields(command.Path())[1:], "--help"))
	}
	for _, args := range commands {
		stdout, stderr, code := call(t, time.Nanosecond, args...)
		if stdout+stderr == "" && code == exitOK {
			t.Errorf("%v prints nothing", args)
		}
		for line := range strings.Lines(stdout + stderr) {
			n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n"))
			if n > 80 && !filepath.IsAbs(strings.TrimSpace(line)) {
				t.Errorf("%v: %d columns: %s", args, n, line)
			}
		}
	}
}
