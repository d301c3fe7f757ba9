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
var studies embed.FS

// names lists the built-in studies in the order in which they are shown.
var names = []string{
	"quick", "dispatch", "cold-paths", "recovery", "limit", "recycling", "destroy-strategies", "defaults", "working-set",
	"landscape", "landscape-small",
	"folklore-warm-up-io", "folklore-touch-and-mlock", "folklore-mlock-starves", "folklore-pre-touch",
	"folklore-dirty-ratio", "folklore-transient-pool", "folklore-spin-lock", "folklore-deletion",
	"folklore-index-pages", "folklore-allocation", "folklore-sync-path",
}

// Names returns the names of the built-in studies without reading them, which takes 50 ms.
func Names() []string { return slices.Clone(names) }

// Named returns the built-in studies.
func Named() []Spec {
	var all []Spec
	for _, name := range names {
		all = append(all, named(name))
	}
	return all
}

func named(name string) Spec {
	file := "studies/" + name + ".yaml"
	if claim, ok := strings.CutPrefix(name, "folklore-"); ok {
		file = "folklore/" + claim + ".yaml"
	}
	text, err := studies.ReadFile(file)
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
func FindNamed(name string) (Spec, bool) {
	if !slices.Contains(names, name) {
		return Spec{}, false
	}
	return named(name), true
}
