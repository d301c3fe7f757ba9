package main

import "testing"

func TestCheckSystem_AcceptsOnlyLinux(t *testing.T) {
	for goos, want := range map[string]int{"linux": exitOK, "darwin": exitUnavailable} {
		if got := exitCode(checkSystem(goos)); got != want {
			t.Errorf("%s: exit code %d, want %d", goos, got, want)
		}
	}
}

func TestHelp_ListsEveryCommandInAGroup(t *testing.T) {
	parser, err := console{}.program().Parser()
	must(t, err)
	for _, command := range parser.Model.Children {
		if !command.Hidden && command.Group == nil {
			t.Errorf("the command %s has no group", command.Name)
		}
	}
}
