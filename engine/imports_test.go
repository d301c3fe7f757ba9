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

// benchLayers lists the folders of bench/ from the bottom up. A package may import only from its own
// folder and from earlier ones. Tests may import from any folder.
var benchLayers = []string{
	"internal", "host", "result", "benchtest", "workload", "machine", "explain", "target", "generator", "study",
	"compare", "report", "check",
}

// forbidden lists, for a package and those below it, what else they must not import, directly or
// not. It keeps the code that reads results apart from the code that measures.
var forbidden = map[string][]string{
	"engine":                  {"bench"},
	"bench/generator":         {"engine", "bench/target/rocketmq"},
	"bench/target/brokerconf": {"engine", "bench/result"},
	"bench/result":            {"bench/internal/configs"},
	"bench/compare":           {"bench/target", "bench/internal/configs", "bench/workload"},
	"bench/report":            {"bench/target", "bench/internal/configs", "bench/workload"},
}

// Only these packages may import unsafe, or make system calls through x/sys. Package enginestore
// borrows keys and tags from a request, so that it adds no allocation to a put. Package disk
// encodes FUSE messages, and shares counters with its emulator through memory. Package explain
// reads the kernel's buffers of perf events. Package machine calls mincore.
var (
	mayUseUnsafe = []string{
		"commitlab/engine/mmap", "commitlab/bench/target/enginestore", "commitlab/bench/machine/disk",
		"commitlab/bench/explain", "commitlab/bench/machine",
	}
	mayUseSys = []string{
		"commitlab/engine/mmap", "commitlab/engine/fsutil", "commitlab/bench/host", "commitlab/bench/result",
		"commitlab/bench/machine", "commitlab/bench/machine/disk", "commitlab/bench/target",
		"commitlab/bench/explain", "commitlab/bench/internal/calltrace", "commitlab/bench/target/filestore",
		"commitlab/engine/fsutil/dirtest",
	}
)

func TestImports_FollowTheRules(t *testing.T) {
	const format = `{{.ImportPath}};{{join .Imports " "}};{{join .Deps " "}}`
	out, err := exec.Command("go", "list", "-f", format, "../...").Output()
	if err != nil {
		t.Fatal(err)
	}
	var packages []string
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(line, ";")
		pkg := fields[0]
		packages = append(packages, pkg)
		if folder := benchFolder(pkg); folder != "" && !slices.Contains(benchLayers, folder) {
			t.Errorf("add the folder of %s to benchLayers", pkg)
		}
		for imported := range strings.FieldsSeq(fields[1]) {
			if !mayImport(pkg, imported) {
				t.Errorf("%s must not import %s", pkg, imported)
			}
		}
		for dep := range strings.FieldsSeq(fields[2]) {
			if !mayDependOn(pkg, dep) {
				t.Errorf("%s must not depend on %s", pkg, dep)
			}
		}
	}
	for root := range forbidden {
		if !slices.ContainsFunc(packages, func(pkg string) bool { return within(pkg, "commitlab/"+root) }) {
			t.Errorf("there is a rule for %s, but no such package", root)
		}
	}
}

// mayImport reports whether pkg may import another package directly.
func mayImport(pkg, imported string) bool {
	switch {
	case imported == "unsafe":
		return slices.Contains(mayUseUnsafe, pkg)
	case within(imported, "golang.org/x/sys") && imported != "golang.org/x/sys/cpu":
		return slices.Contains(mayUseSys, pkg)
	case benchFolder(pkg) != "" && benchFolder(imported) != "":
		return slices.Index(benchLayers, benchFolder(imported)) <= slices.Index(benchLayers, benchFolder(pkg))
	}
	return true
}

// benchFolder returns the folder of bench/ that contains pkg, or "" if there is none.
func benchFolder(pkg string) string {
	path, ok := strings.CutPrefix(pkg, "commitlab/bench/")
	if !ok {
		return ""
	}
	folder, _, _ := strings.Cut(path, "/")
	return folder
}

// mayDependOn reports whether pkg may import dep, directly or not.
func mayDependOn(pkg, dep string) bool {
	host, _, _ := strings.Cut(dep, "/")
	thirdParty := strings.Contains(host, ".")
	if thirdParty && within(pkg, "commitlab/engine") {
		return within(dep, "golang.org/x/sys")
	}
	if dep == "commitlab/engine/fsutil" { // it is only system calls, so the lab may use it
		return true
	}
	for root, bans := range forbidden {
		for _, banned := range bans {
			if within(pkg, "commitlab/"+root) && within(dep, "commitlab/"+banned) {
				return false
			}
		}
	}
	return true
}

// within reports whether pkg is root or a package below it.
func within(pkg, root string) bool { return strings.HasPrefix(pkg+"/", root+"/") }

// The paths of a store are pinned, which only package fsutil knows. Any other way to look up a path
// would leave the store's directory after that has been renamed.
func TestStorePaths_AreResolvedByFsutil(t *testing.T) {
	const (
		osCalls = `Open\w*|Create\w*|(Read|Write)File|ReadDir|Readlink|Remove\w*|Rename|Mkdir\w*|` +
			`Stat|Lstat|Link|Symlink|Truncate|Ch(times|mod|own)|DirFS`
		filepathCalls = `Walk\w*|Glob|EvalSymlinks`
	)
	lookUp := regexp.MustCompile(`\b(os\.(` + osCalls + `)|filepath\.(` + filepathCalls + `))\(`)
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
