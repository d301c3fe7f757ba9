package engine_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The import picture of the module: each package and what it may import of the
// module. A new package or arrow is a decision; it is made here and in the
// package comments of engine and bench.
var picture = map[string][]string{
	"engine/mmap":          {},
	"engine/mmap/mmaptest": {"engine/mmap"},
	"engine/fsutil":        {},
	"engine/message":       {},
	"engine/service":       {},
	"engine/stats":         {},
	"engine/option":        {},
	"engine/schedule":      {},
	"engine/storedir":      {"engine/fsutil", "engine/message", "engine/segment", "engine/consumequeue", "engine/index"},
	"engine/segment":       {"engine/mmap", "engine/fsutil", "engine/option", "engine/stats"},
	"engine/commitlog":     {"engine/segment", "engine/mmap", "engine/message", "engine/option", "engine/service"},
	"engine/consumequeue":  {"engine/segment", "engine/mmap", "engine/fsutil", "engine/option"},
	"engine/index":         {"engine/segment", "engine/mmap", "engine/fsutil", "engine/message", "engine/option"},
	"engine/recovery":      {"engine/commitlog", "engine/storedir", "engine/message", "engine/option"},
	"engine/audit":         {"engine/recovery", "engine/commitlog", "engine/segment", "engine/message", "engine/consumequeue", "engine/index", "engine/storedir", "engine/fsutil"},
	"engine": {
		"engine/commitlog", "engine/consumequeue", "engine/index", "engine/schedule", "engine/recovery", "engine/storedir", "engine/message",
		"engine/audit",
		"engine/segment", "engine/mmap", "engine/fsutil", "engine/option", "engine/service", "engine/stats",
	},

	"engine/storedir/dirtest": {},

	"bench/pace":         {},
	"bench/stat":         {},
	"bench/profile":      {},
	"bench/host":         {},
	"bench/report/chart": {},
	"bench/hist":         {},
	"bench/measure":      {"bench/pace", "bench/hist", "bench/result"},
	"bench/result":       {"bench/hist", "bench/host", "bench/stat"},
	"bench/workload":     {"engine/message"},
	"bench/pressure":     {"engine/mmap", "engine/fsutil", "bench/host", "bench/workload"},
	"bench/scenario": {
		"engine", "engine/message", "engine/segment", "engine/mmap", "engine/fsutil", "engine/service",
		"bench/measure", "bench/result", "bench/workload",
	},
	"bench/peer":          {"bench/host", "bench/measure", "bench/hist", "bench/pace", "bench/result", "bench/workload", "engine/fsutil"},
	"bench/peer/peertest": {"bench/peer", "bench/workload"},
	"bench/study": {
		"engine", "engine/fsutil", "bench/scenario", "bench/peer", "bench/workload", "bench/measure", "bench/pressure", "bench/pace", "bench/profile", "bench/result", "bench/host", "bench/stat",
	},
	"bench/capacity":      {"bench/study", "bench/scenario", "bench/result", "bench/stat"},
	"bench/proof/interop": {"engine", "engine/message", "engine/consumequeue", "engine/storedir"},
	"bench/proof/torture": {
		"engine", "engine/audit", "engine/message", "engine/segment", "engine/mmap", "engine/mmap/mmaptest", "bench/workload",
		"engine/fsutil", "engine/index", "engine/storedir",
	},
	"bench/report":          {"bench/result", "bench/hist", "bench/stat", "bench/host", "bench/report/chart"},
	"bench/report/pagetest": {},
	"bench/live":            {"bench/result", "bench/hist", "bench/profile", "bench/report", "bench/report/chart"},
	"bench/commandline":     {"bench/host", "bench/report"},
	"bench":                 {},

	"cmd/loadgen": {
		"engine", "engine/audit", "engine/fsutil", "engine/storedir",
		"bench/study", "bench/scenario", "bench/workload", "bench/pace", "bench/profile", "bench/result", "bench/host", "bench/report", "bench/report/chart",
		"bench/capacity", "bench/live", "bench/peer", "bench/pressure", "bench/proof/torture", "bench/commandline",
	},
	"cmd/report": {"bench/report", "bench/commandline"},

	"scripts/interop": {"engine", "bench/proof/interop"},
}

// Packages that may use what is dangerous or bound to one system. Package measure reads
// the accounting of a thread by raw system calls, which do not enter the scheduler.
var (
	mayUnsafe = []string{"engine/mmap", "bench/measure"}
	maySys    = []string{"engine/mmap", "engine/fsutil", "bench/host", "bench/measure"}
)

func TestImportsFollowThePicture(t *testing.T) {
	drawn := make(map[string]map[string]bool) // package: what it imports of the module
	for _, f := range sources(t) {
		if drawn[f.pkg] == nil {
			drawn[f.pkg] = make(map[string]bool)
		}
		allowed, known := picture[f.pkg]
		if !known {
			t.Errorf("%s: package %s is not in the picture", f.path, f.pkg)
			continue
		}
		for _, imp := range f.imports {
			inner, isInner := strings.CutPrefix(imp, "commitlab/")
			switch {
			case imp == "unsafe" && !slices.Contains(mayUnsafe, f.pkg):
				t.Errorf("%s imports unsafe; only %v may", f.path, mayUnsafe)
			case strings.HasPrefix(imp, "golang.org/x/sys/") && !slices.Contains(maySys, f.pkg):
				t.Errorf("%s imports %s; only %v may", f.path, imp, maySys)
			case isInner && !slices.Contains(allowed, inner):
				t.Errorf("%s imports %s, which the picture does not allow", f.path, inner)
			case isInner:
				drawn[f.pkg][inner] = true
			}
		}
	}
	for pkg, allowed := range picture {
		if drawn[pkg] == nil {
			t.Errorf("the picture has %s, the tree has not", pkg)
		}
		for _, imp := range allowed {
			if !drawn[pkg][imp] {
				t.Errorf("the picture has an arrow from %s to %s, the tree has not", pkg, imp)
			}
		}
	}
}

// The comment of package engine promises that the number of each hazard stands in a test.
func TestEveryHazardStandsInATest(t *testing.T) {
	listed, named := regexp.MustCompile(`(?m)^//\tH(\d+)\s`), regexp.MustCompile(`H0*(\d+)(?:[^0-9A-Za-z]|$)`)
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	tested := make(map[string]bool)
	err = filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range named.FindAllSubmatch(text, -1) {
			tested[string(m[1])] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	hazards := listed.FindAllSubmatch(doc, -1)
	if len(hazards) < 30 {
		t.Errorf("%d hazards in the comment, want those of the table", len(hazards))
	}
	for _, h := range hazards {
		if !tested[string(h[1])] {
			t.Errorf("H%s stands in no test", h[1])
		}
	}
}

type source struct {
	path, pkg string
	imports   []string
}

// sources parses the imports of all files of the module that are not tests.
func sources(t *testing.T) []source {
	t.Helper()
	root := ".."
	var all []source
	for _, top := range []string{"engine", "bench", "cmd", "scripts"} {
		err := filepath.WalkDir(filepath.Join(root, top), func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			_, noModule := os.Stat(filepath.Join(path, "go.mod"))
			if d.IsDir() && (d.Name() == "testdata" || noModule == nil) {
				return filepath.SkipDir
			}
			if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return nil
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
			if err != nil {
				return err
			}
			rel, err := filepath.Rel(root, filepath.Dir(path))
			if err != nil {
				return err
			}
			s := source{path: path, pkg: filepath.ToSlash(rel)}
			for _, imp := range file.Imports {
				s.imports = append(s.imports, strings.Trim(imp.Path.Value, `"`))
			}
			all = append(all, s)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(all) < 20 {
		t.Fatalf("found %d source files; is the test run in its own folder?", len(all))
	}
	return all
}

// The number in a test's name, as in TestB37_…, is that of a fault that was reported in
// public. The comment above the test cites the report and states what was met.
func TestEveryReportedCaseIsCited(t *testing.T) {
	numbers := regexp.MustCompile(`^Test(?:B\d+_)+`)
	tested := 0
	for _, top := range []string{"engine", "bench", "cmd"} {
		err := filepath.WalkDir(filepath.Join("..", top), func(path string, d fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
			if err != nil {
				return err
			}
			for _, decl := range file.Decls {
				test, isFunc := decl.(*ast.FuncDecl)
				if !isFunc {
					continue
				}
				for _, n := range regexp.MustCompile(`\d+`).FindAllString(numbers.FindString(test.Name.Name), -1) {
					tested++
					cited := regexp.MustCompile(`B-` + n + `(?: \(|, )[\w.-]+/(?:[\w.-]+(?:#| PR )\d+|blog/)`)
					if !cited.MatchString(strings.ReplaceAll(test.Doc.Text(), "\n", " ")) {
						t.Errorf("%s: the comment above %s does not cite case B-%s as B-%[3]s (owner/repository#number)", path, test.Name.Name, n)
					}
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if tested < 150 {
		t.Errorf("%d cases found in the names of tests, want all", tested)
	}
}

// The package comments of engine and bench list each package below them, and the files
// that they name exist.
func TestPackageCommentsNameWhatIsThere(t *testing.T) {
	file := regexp.MustCompile(`[a-z0-9_/]+\.go\b`)
	for _, top := range []string{"engine", "bench"} {
		text, err := os.ReadFile(filepath.Join("..", top, "doc.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range file.FindAllString(string(text), -1) {
			found, _ := filepath.Glob(filepath.Join("..", top, name))
			below, _ := filepath.Glob(filepath.Join("..", top, "*", name)) // in the package that the line is about
			if len(found)+len(below) == 0 {
				t.Errorf("%s/doc.go names %s, which does not exist", top, name)
			}
		}
		for pkg := range picture {
			name, inside := strings.CutPrefix(pkg, top+"/")
			if !inside || slices.Contains([]string{"mmaptest", "dirtest", "peertest", "pagetest", "chart"}, filepath.Base(name)) {
				continue // parts of the package above them
			}
			if !regexp.MustCompile(`(?m)^//\t(?:[a-z]+ )?` + name + `(?: |$)`).Match(text) {
				t.Errorf("%s/doc.go does not list package %s", top, name)
			}
		}
	}
}
