package explain

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRules_NameOnlyFunctionsThatTheStoreHas(t *testing.T) {
	declared := slices.Concat(declaredFunctions(t, "../../engine"), declaredFunctions(t, "../target"))
	var conditions []string
	for _, r := range parkedRules {
		conditions = append(conditions, r.in, r.and, r.at)
	}
	for _, l := range engineOperations {
		conditions = append(conditions, l.in)
	}
	for pattern := range strings.FieldsSeq(strings.Join(conditions, " ")) {
		inStandardLibrary := matchesAny(pattern, "runtime.* sync.* time.*")
		if !inStandardLibrary && !stackMatches(declared, pattern) {
			t.Errorf("no function matches %q; if it was renamed, update rules.go", pattern)
		}
	}
}

// declaredFunctions returns the functions below dir, except those of tests, as a stack names them.
func declaredFunctions(t *testing.T, dir string) (names []string) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok {
				names = append(names, file.Name.Name+"."+receiverPrefix(f)+f.Name.Name)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func receiverPrefix(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return ""
	}
	receiver := types.ExprString(f.Recv.List[0].Type)
	if strings.HasPrefix(receiver, "*") {
		return "(" + receiver + ")."
	}
	return receiver + "."
}
