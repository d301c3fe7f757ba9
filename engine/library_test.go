package engine_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

const readmeProgram = `package main

import (
	"context"
	"fmt"
	"log"

	"commitlab/engine"
	"commitlab/engine/message"
)

func main() {
%s}
`

// shortProgram supplies what the ten lines in the top README assume.
const shortProgram = `
var ctx = context.Background()

func check(err error) { log.Print(err) }
`

// The test follows this directory's README: it creates a module outside the tree, adds the README's
// lines to go.mod, runs go mod tidy, and runs the README's code as the body of a main function.
// The code in the top README never ends, so it is only compiled.
func TestReadme_ProgramRunsInAModuleOutsideTheTree(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a program, which is too slow for -short")
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(root, "go.sum")) // spares a request to the checksum database
	if err != nil {
		t.Fatal(err)
	}
	block := func(path, language string) string {
		readme, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, found := strings.Cut(string(readme), "```"+language+"\n")
		if !found {
			t.Fatalf("%s has no %s block", path, language)
		}
		code, _, _ := strings.Cut(rest, "```")
		return code
	}
	// The clone keeps its real path, because Go would compile it again under any other.
	module := t.TempDir()
	requirements := strings.Replace(block("README.md", "gomod"), "../commitlab", strconv.Quote(root), 1)
	// By default, a store rejects puts if this machine's disk is more than 90 % full.
	code := strings.Replace(block("README.md", "go"), "engine.Options{", "engine.Options{DiskWarningPercent: 100, ", 1)
	if err := errors.Join(
		// Without a go line, go mod tidy would download the whole graph of modules.
		os.WriteFile(filepath.Join(module, "go.mod"), []byte("module consumer\n\ngo 1.26\n\n"+requirements), 0o644),
		os.WriteFile(filepath.Join(module, "go.sum"), sums, 0o644),
		os.WriteFile(filepath.Join(module, "main.go"), fmt.Appendf(nil, readmeProgram, code), 0o644),
		os.Mkdir(filepath.Join(module, "short"), 0o755),
		os.WriteFile(filepath.Join(module, "short", "main.go"),
			fmt.Appendf(nil, readmeProgram+shortProgram, block("../README.md", "go")), 0o644),
	); err != nil {
		t.Fatal(err)
	}
	var out []byte
	for _, args := range [][]string{{"mod", "tidy"}, {"build", "-o", os.DevNull, "./short"}, {"run", "."}} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = module
		out, err = cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	if !strings.Contains(string(out), "two books") {
		t.Errorf("the program did not print its message:\n%s", out)
	}
	if strings.Contains(string(out), "INFO") {
		t.Errorf("the store logged below the level of a warning:\n%s", out)
	}
}
