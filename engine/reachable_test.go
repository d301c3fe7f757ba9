package engine_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// What users of the engine call, although no command of the lab need do so.
var documented = []string{
	"engine.Open",
	"engine.Options.Resolve",
	"engine.Store.Put",
	"engine.Store.PutBatch",
	"engine.Store.Get",
	"engine.Store.Query",
	"engine.Store.At",
	"engine.Result.CopyAndRelease",
	"engine.Result.Revoked",
	"engine.View.CopyAndRelease",
	"engine.Store.Flush",
	"engine.Store.Confirm",
	"engine.Store.DeleteExpired",
	"engine.Store.Snapshot",
	"engine.Store.DeleteTopic",
	"engine.Store.Close",

	// Errors that a caller may have to tell apart.
	"engine.ErrOption",
	"engine.ErrPropertiesTooLong",
	"engine.ErrRecordTooLarge",
	"engine.ErrFlushTimeout",
	"engine.LockedError",
	"engine.DamageError",
	"engine.UnsupportedError",
}

// What only tests reach, with the reason why it is there all the same. A name that
// ends in a dot stands for all of a package, or all methods of a type.
var testsOnly = map[string]string{
	"engine/storedir/dirtest.": "checksums of directories, for tests",
	"engine/mmap/mmaptest.":    "mappings on the heap, for tests of every package above mmap",
	"bench/peer/peertest.":     "a peer that answers as a test asks it to",
	"bench/report/pagetest.":   "shows pages to a browser",

	"engine/service.Loop.Name":      "a test of the store stops one service by name",
	"bench/measure.Events.Start":    "drives the same operations under go test -bench",
	"bench/measure.Events.Observed": "drives the same operations under go test -bench",
	"bench/measure.NewWorker":       "drives the same operations under go test -bench",
	"bench/measure.Worker.Do":       "drives the same operations under go test -bench",
	"bench/measure.Worker.Timed":    "drives the same operations under go test -bench",
	"bench/measure.Worker.Observed": "drives the same operations under go test -bench",
}

// Methods that other modules look up by name, and not through an exported interface.
var byName = map[string]string{
	"Run":    "github.com/alecthomas/kong calls it on the command that was chosen",
	"Unwrap": "package errors",

	"BeforeApply": "github.com/alecthomas/kong calls it on a flag that is given",

	"Is": "package errors",
	"As": "package errors",

	"MarshalText":   "encoding/json and github.com/goccy/go-yaml",
	"UnmarshalText": "encoding/json and github.com/goccy/go-yaml",
}

// A function, type or variable that only tests reach is a weight without a use. It is
// wired to what a user can reach, deleted, or listed above with a reason.
//
// An object is reached if a declaration that is reached mentions it. A method is also
// reached if its type is and the type implements an interface of another module, or one
// of this module whose method is called: which of the types an interface holds is not
// followed.
func TestNothingIsReachedByTestsOnly(t *testing.T) {
	g := load(t)
	for _, name := range documented {
		if !g.reachName(name) {
			t.Errorf("%s is documented and does not exist", name)
		}
	}
	g.reachAll()
	for name := range testsOnly {
		if !g.reachName(name) {
			t.Errorf("%s is listed for tests and does not exist, or is reached without the list", name)
		}
	}
	g.reachAll()
	var dead []string
	for obj := range g.uses {
		if !g.reached[obj] && !g.inDead(obj) {
			dead = append(dead, g.fset.Position(obj.Pos()).String()+": "+g.name(obj))
		}
	}
	slices.Sort(dead)
	for _, d := range dead {
		t.Errorf("%s is reached by tests only", d)
	}
	if len(g.reached) < 1000 {
		t.Errorf("%d objects reached; is the whole module loaded?", len(g.reached))
	}
}

// graph has what each declaration of the module mentions.
type graph struct {
	fset    *token.FileSet
	uses    map[types.Object][]types.Object // declared functions, methods, types, variables
	named   []*types.TypeName               // of the module
	foreign []*types.Interface              // of other modules
	reached map[types.Object]bool
	todo    []types.Object
}

func load(t *testing.T) *graph {
	t.Helper()
	g := &graph{
		fset: token.NewFileSet(), uses: make(map[types.Object][]types.Object), reached: make(map[types.Object]bool),
		foreign: []*types.Interface{types.Universe.Lookup("error").Type().Underlying().(*types.Interface)},
	}
	pkgs, err := packages.Load(&packages.Config{
		Fset: g.fset, Dir: "..",
		Mode: packages.NeedName | packages.NeedModule | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports |
			packages.NeedTypes | packages.NeedTypesInfo | packages.NeedSyntax,
	}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	others := make(map[*types.Package]bool)
	for _, p := range pkgs {
		for _, e := range p.Errors {
			t.Fatal(e)
		}
		for _, file := range p.Syntax {
			for _, decl := range file.Decls {
				g.declare(p, decl)
			}
		}
		g.reachForOtherSystems(t, p)
		for _, imp := range p.Imports {
			others[imp.Types] = !strings.HasPrefix(imp.PkgPath, "commitlab/")
		}
	}
	for p, is := range others {
		for _, name := range p.Scope().Names() {
			obj, isType := p.Scope().Lookup(name).(*types.TypeName)
			if !is || !isType || !obj.Exported() {
				continue
			}
			if i, isInterface := obj.Type().Underlying().(*types.Interface); isInterface && i.NumMethods() > 0 && i.IsMethodSet() {
				g.foreign = append(g.foreign, i)
			}
		}
	}
	return g
}

// declare notes what a declaration mentions, and reaches what a program starts with.
func (g *graph) declare(p *packages.Package, decl ast.Decl) {
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		obj := p.TypesInfo.Defs[decl.Name]
		g.uses[obj] = mentioned(p, decl)
		if decl.Recv == nil && (decl.Name.Name == "init" || decl.Name.Name == "main" && p.Name == "main") {
			g.reach(obj)
		}
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				obj := p.TypesInfo.Defs[spec.Name].(*types.TypeName)
				g.uses[obj] = mentioned(p, spec)
				g.named = append(g.named, obj)
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					if obj := p.TypesInfo.Defs[name]; name.Name != "_" && decl.Tok == token.VAR {
						g.uses[obj] = mentioned(p, spec)
					}
				}
			}
		}
	}
}

func mentioned(p *packages.Package, n ast.Node) (objs []types.Object) {
	ast.Inspect(n, func(n ast.Node) bool {
		if id, isIdent := n.(*ast.Ident); isIdent && p.TypesInfo.Uses[id] != nil {
			objs = append(objs, origin(p.TypesInfo.Uses[id]))
		}
		return true
	})
	return objs
}

// origin is the generic object behind one that is instantiated.
func origin(obj types.Object) types.Object {
	switch obj := obj.(type) {
	case *types.Func:
		return obj.Origin()
	case *types.Var:
		return obj.Origin()
	}
	return obj
}

// reachForOtherSystems reaches by name alone what the files of a package mention that
// are not built on this system.
func (g *graph) reachForOtherSystems(t *testing.T, p *packages.Package) {
	names := make(map[string]bool)
	for _, path := range p.IgnoredFiles {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if decl, isFunc := n.(*ast.FuncDecl); isFunc {
				ast.Inspect(decl.Body, func(n ast.Node) bool {
					if id, isIdent := n.(*ast.Ident); isIdent {
						names[id.Name] = true
					}
					return true
				})
				return false
			}
			return true
		})
	}
	for obj := range g.uses {
		if obj.Pkg() == p.Types && names[obj.Name()] {
			g.reach(obj)
		}
	}
}

func (g *graph) reach(obj types.Object) {
	if !g.reached[obj] {
		g.reached[obj] = true
		g.todo = append(g.todo, obj)
	}
}

// reachName reaches what has a name, or lies below it, and reports whether something
// was not reached before.
func (g *graph) reachName(name string) (found bool) {
	for obj := range g.uses {
		full := g.name(obj)
		if !g.reached[obj] && (full == name || strings.HasSuffix(name, ".") && strings.HasPrefix(full, name)) {
			g.reach(obj)
			found = true
		}
	}
	return found
}

// reachAll follows what is reached until there is no more.
func (g *graph) reachAll() {
	for len(g.todo) > 0 {
		for len(g.todo) > 0 {
			obj := g.todo[len(g.todo)-1]
			g.todo = g.todo[:len(g.todo)-1]
			for _, used := range g.uses[obj] {
				g.reach(used)
			}
		}
		g.reachImplementations()
	}
}

// reachImplementations reaches the methods by which types that are reached implement
// interfaces.
func (g *graph) reachImplementations() {
	called := make(map[*types.Interface][]string)
	for _, i := range g.foreign {
		for m := range i.Methods() {
			called[i] = append(called[i], m.Name())
		}
	}
	for obj := range g.reached {
		f, isFunc := obj.(*types.Func)
		if !isFunc || f.Signature().Recv() == nil {
			continue
		}
		if i, isInterface := f.Signature().Recv().Type().Underlying().(*types.Interface); isInterface {
			called[i] = append(called[i], f.Name())
		}
	}
	for _, t := range g.named {
		if !g.reached[t] || types.IsInterface(t.Type()) {
			continue
		}
		pointer := types.NewPointer(t.Type())
		methods := types.NewMethodSet(pointer)
		for name := range byName {
			if sel := methods.Lookup(t.Pkg(), name); sel != nil {
				g.reach(origin(sel.Obj()))
			}
		}
		for i, names := range called {
			if !types.Implements(pointer, i) {
				continue
			}
			for _, name := range names {
				if sel := methods.Lookup(t.Pkg(), name); sel != nil {
					g.reach(origin(sel.Obj()))
				}
			}
		}
	}
}

// inDead reports whether an object is a method of a type that is not reached, which
// is reported already.
func (g *graph) inDead(obj types.Object) bool {
	t := receiver(obj)
	return t != nil && !g.reached[t]
}

// receiver is the type that a method belongs to.
func receiver(obj types.Object) *types.TypeName {
	f, isFunc := obj.(*types.Func)
	if !isFunc || f.Signature().Recv() == nil {
		return nil
	}
	t := f.Signature().Recv().Type()
	if p, isPointer := t.(*types.Pointer); isPointer {
		t = p.Elem()
	}
	if n, isNamed := t.(*types.Named); isNamed {
		return n.Obj()
	}
	return nil
}

func (g *graph) name(obj types.Object) string {
	parts := []string{strings.TrimPrefix(obj.Pkg().Path(), "commitlab/")}
	if t := receiver(obj); t != nil {
		parts = append(parts, t.Name())
	}
	return strings.Join(append(parts, obj.Name()), ".")
}
