package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/pprof/profile"
)

func TestPublishedProfiles_NameNoDirectoryOfTheBuild(t *testing.T) {
	paths, _ := filepath.Glob("../../profiles/*.pprof")
	if len(paths) == 0 {
		t.Fatal("found no profile")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		p, err := profile.ParseData(data)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		for _, f := range p.Function {
			if filepath.IsAbs(f.Filename) {
				t.Errorf("%s has the source file %s; want a build with -trimpath", path, f.Filename)
				break
			}
		}
	}
}
