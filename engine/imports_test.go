package engine_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// forbidden lists, for a package and those below it, what they must not import, directly or not.
// The arrows are cmd → study → generator → result, and cmd → report → compare → result.
var forbidden = map[string][]string{
	"engine":                  {"bench"},
	"bench/workload":          {"bench/generator", "bench/study", "bench/compare"},
	"bench/generator":         {"engine", "bench/target/rocketmq", "bench/study", "bench/compare"},
	"bench/target":            {"bench/study", "bench/compare"},
	"bench/target/brokerconf": {"engine", "bench/result", "bench/generator", "bench/workload"},
	"bench/machine":           {"bench/study", "bench/compare"},
	"bench/study":             {"bench/report"},
	"bench/result":            {"bench/compare", "bench/generator", "bench/target", "bench/workload"},
	"bench/compare":           {"bench/report", "bench/generator", "bench/target", "bench/workload"},
	"bench/report":            {"bench/generator", "bench/target", "bench/workload"},
}

// Only these packages may import unsafe, or make system calls through x/sys. Package enginestore
// borrows keys and tags from a request, so that it adds no allocation to a put. Package disk
// encodes FUSE messages, and shares counters with its emulator through memory. Package explain
// reads the kernel's buffers of perf events.
var (
	mayUseUnsafe = []string{
		"commitlab/engine/mmap", "commitlab/bench/target/enginestore", "commitlab/bench/machine/disk",
		"commitlab/bench/explain",
	}
	mayUseSys = []string{
		"commitlab/engine/mmap", "commitlab/engine/fsutil", "commitlab/bench/machine/host", "commitlab/bench/result",
		"commitlab/bench/machine", "commitlab/bench/machine/disk", "commitlab/bench/target",
		"commitlab/bench/explain", "commitlab/bench/explain/calltrace",
	}
)

func TestImports_FollowTheRules(t *testing.T) {
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}};{{join .Imports " "}};{{join .Deps " "}}`, "../...").Output()
	if err != nil {
		t.Fatal(err)
	}
	within := func(pkg, root string) bool { return strings.HasPrefix(pkg+"/", root+"/") }
	unused := make(map[string]bool)
	for root := range forbidden {
		unused[root] = true
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(line, ";")
		pkg := fields[0]
		for imported := range strings.FieldsSeq(fields[1]) {
			if imported == "unsafe" && !slices.Contains(mayUseUnsafe, pkg) ||
				within(imported, "golang.org/x/sys") && !slices.Contains(mayUseSys, pkg) {
				t.Errorf("%s must not import %s", pkg, imported)
			}
		}
		for dep := range strings.FieldsSeq(fields[2]) {
			host, _, _ := strings.Cut(dep, "/")
			if within(pkg, "commitlab/engine") && strings.Contains(host, ".") && !within(dep, "golang.org/x/sys") {
				t.Errorf("%s depends on %s; the engine may depend on x/sys only", pkg, dep)
			}
			for root, banned := range forbidden {
				if !within(pkg, "commitlab/"+root) {
					continue
				}
				delete(unused, root)
				// Package fsutil is only system calls, so the lab may use it.
				if dep != "commitlab/engine/fsutil" && slices.ContainsFunc(banned, func(b string) bool { return within(dep, "commitlab/"+b) }) {
					t.Errorf("%s must not depend on %s", pkg, dep)
				}
			}
		}
	}
	for root := range unused {
		t.Errorf("there is a rule for %s, but no such package", root)
	}
}

// The paths of a store are pinned, which only package fsutil knows. Any other way to look up a path
// would leave the store's directory after that has been renamed.
func TestStorePaths_AreResolvedByFsutil(t *testing.T) {
	lookUp := regexp.MustCompile(`\b(os\.(Open\w*|Create\w*|(Read|Write)File|ReadDir|Readlink|Remove\w*|Rename|Mkdir\w*|Stat|Lstat|Link|Symlink|Truncate|Ch(times|mod|own)|DirFS)|filepath\.(Walk\w*|Glob|EvalSymlinks))\(`)
	beforePinning := []string{"internal/storedir/make.go"}
	for _, pattern := range []string{"*.go", "audit/*.go", "internal/*/*.go"} {
		files, _ := filepath.Glob(pattern)
		if len(files) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") || slices.Contains(beforePinning, file) {
				continue
			}
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, call := range lookUp.FindAllSubmatch(source, -1) {
				t.Errorf("%s calls %s; use package fsutil", file, call[1])
			}
		}
	}
}
