package scenario

import (
	"flag"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write options.txt anew")

// Goal: what `loadgen list` prints of an option is the first sentence of its comment in the
// source of the engine, and all of a comment that is of several. After a change there: go test ./bench/scenario -run OptionDocs -update.
func TestOptionDocsAreThoseOfTheSource(t *testing.T) {
	var fields []*ast.Field // a field without a comment shares the one before it
	files, err := filepath.Glob("../../engine/*/settings.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range append(files, "../../engine/retention.go", "../../engine/options.go") {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if f, ok := n.(*ast.Field); ok && f.Tag != nil {
				fields = append(fields, f)
			}
			return true
		})
	}
	names := map[string]string{} // of options, by those of fields
	for _, f := range fields {
		names[f.Names[0].Name] = reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json")
	}
	docs, comment := map[string]string{}, ""
	for i, f := range fields {
		text := new(doc.Package).Synopsis(f.Doc.Text())
		switch {
		case f.Doc == nil:
			text = "See " + comment + "."
		case i+1 < len(fields) && fields[i+1].Doc == nil: // of several
			text = strings.Join(strings.Fields(f.Doc.Text()), " ")
			fallthrough
		default:
			comment = names[f.Names[0].Name]
		}
		docs[names[f.Names[0].Name]] = regexp.MustCompile(`\w+`).ReplaceAllStringFunc(text, func(word string) string {
			if name, ok := names[word]; ok {
				return name
			}
			return word
		})
	}
	var want strings.Builder
	for _, o := range EngineOptions() {
		want.WriteString(o.Name + " " + docs[o.Name] + "\n")
	}
	if *update {
		if err := os.WriteFile("options.txt", []byte(want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if optionDocs != want.String() {
		t.Error("options.txt is not what the comments of the engine's options say; run this test with -update")
	}
}

func TestEveryOptionIsDescribed(t *testing.T) {
	options := EngineOptions()
	for _, o := range options {
		if o.Doc == "" || o.Takes == "" || o.Package == "" || o.Package == "." {
			t.Errorf("%+v: what it means or takes, or where it acts, is missing", o)
		}
	}
	for name := range rocketMQNames {
		if !slices.ContainsFunc(options, func(o Option) bool { return o.Name == name }) {
			t.Errorf("there is no option %s", name)
		}
	}
	for _, want := range []Option{
		{"fileReservedMs", "", "", "engine", "fileReservedTime", ""},
		{"destroy", "", "background, inline, blocking, recycle", "engine", "", ""},
		{"flush", "", "async, sync", "commitlog", "flushDiskType", ""},
	} {
		i := slices.IndexFunc(options, func(o Option) bool { return o.Name == want.Name })
		if got := options[i]; got.Package != want.Package || got.RocketMQ != want.RocketMQ || want.Takes != "" && got.Takes != want.Takes {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}
