package study

import (
	"embed"
	"fmt"
	"slices"
	"strings"
)

// Files of the built-in studies. They are plain study files: a copy of one is the
// start of a study of one's own.
//
//go:embed studies/*.yaml folklore/*.yaml
var builtinFiles embed.FS

// names lists the built-in studies in the order in which they are shown.
var builtinNames = []string{
	"quick", "dispatch", "cold-paths", "recovery", "limit", "recycling", "destroy-strategies", "defaults", "working-set",
	"landscape", "landscape-small",
	"folklore-warm-up-io", "folklore-touch-and-mlock", "folklore-mlock-starves", "folklore-pre-touch",
	"folklore-dirty-ratio", "folklore-transient-pool", "folklore-spin-lock", "folklore-deletion",
	"folklore-index-pages", "folklore-allocation", "folklore-sync-path",
}

// Names returns the names of the built-in studies without reading them, which takes 50 ms.
func BuiltinNames() []string { return slices.Clone(builtinNames) }

// Named returns the built-in studies.
func builtins() []Spec {
	var all []Spec
	for _, name := range builtinNames {
		all = append(all, loadBuiltin(name))
	}
	return all
}

func loadBuiltin(name string) Spec {
	file := "studies/" + name + ".yaml"
	if claim, ok := strings.CutPrefix(name, "folklore-"); ok {
		file = "folklore/" + claim + ".yaml"
	}
	text, err := builtinFiles.ReadFile(file)
	if err != nil {
		panic(err) // the file is part of the program
	}
	s, err := Parse(text)
	if err != nil {
		panic(fmt.Sprintf("%s: %v", file, err))
	}
	return s
}

// FindNamed returns a built-in study.
func Builtin(name string) (Spec, bool) {
	if !slices.Contains(builtinNames, name) {
		return Spec{}, false
	}
	return loadBuiltin(name), true
}
