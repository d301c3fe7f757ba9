package study

import (
	"encoding"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"commitlab/bench/pace"
	"commitlab/bench/scenario"
	"commitlab/bench/textfile"
	"commitlab/bench/workload"
)

// maxFileBytes limits the size of a study or workload file, so that reading the wrong file or an
// endless device fails quickly.
const maxFileBytes = 1 << 20

// readFile returns the text of a study or workload file.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(f), maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = fmt.Errorf("%s is too large: it has more than %d bytes", path, maxFileBytes)
	}
	return text, err
}

// decodeYAML decodes one YAML document into the struct that v points to. Unknown fields and invalid
// values are errors that include the line number. A second document is also an error.
//
// Two options of the struct tag "check" apply to fields. A "positive" field must not be set to 0,
// because 0 means that it was omitted and the default applies. A "rate" field is a number or a size
// per second, such as 50k or 100MB/s; max stands for 0.
func decodeYAML(text []byte, v any) error {
	file, err := parser.ParseBytes(text, 0)
	if err != nil {
		return err
	}
	docs := slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool {
		return d.Body == nil || d.Body.Type() == ast.DirectiveType
	})
	switch {
	case len(docs) == 0:
		return errors.New("the file is empty")
	case len(docs) > 1:
		return errors.New("the file contains more than one document")
	}
	if err := checkNode(docs[0].Body, reflect.TypeOf(v).Elem()); err != nil {
		return err
	}
	return yaml.NodeToValue(docs[0].Body, v, yaml.DisallowUnknownField())
}

// checkNode finds the mistakes that the YAML decoder handles poorly in a mapping or a list that
// will be decoded into type t. The decoder would silently truncate a fraction, it rejects some
// values without giving their line, and it suggests no field names.
func checkNode(node ast.Node, t reflect.Type) error {
	if t == reflect.TypeFor[WorkloadSpec]() {
		t = reflect.TypeFor[workload.Broker]()
	}
	var errs []error
	switch n := node.(type) {
	case *ast.AnchorNode:
		return checkNode(n.Value, t)
	case *ast.SequenceNode:
		for i := 0; i < len(n.Values) && t.Kind() == reflect.Slice; i++ {
			errs = append(errs, checkNode(n.Values[i], t.Elem()))
		}
	case *ast.MappingNode:
		for i := 0; i < len(n.Values) && t.Kind() == reflect.Struct; i++ {
			errs = append(errs, checkField(n.Values[i], t))
		}
	}
	return errors.Join(errs...)
}

// checkField checks one key and its value in a mapping that will be decoded into the struct type t.
func checkField(entry *ast.MappingValueNode, t reflect.Type) error {
	if entry.Key.IsMergeKey() {
		return nil
	}
	key, value := entry.Key.GetToken(), &entry.Value
	if anchor, ok := entry.Value.(*ast.AnchorNode); ok {
		value = &anchor.Value
	}
	var names []string
	for field := range t.Fields() {
		switch name := field.Tag.Get("yaml"); name {
		case "", "-":
		case key.Value:
			if err := checkValue(value, field); err != nil {
				return fmt.Errorf("line %d: %s: %w", key.Position.Line, name, err)
			}
			return checkNode(*value, field.Type)
		default:
			names = append(names, name)
		}
	}
	return fmt.Errorf("line %d: unknown field %q%s", key.Position.Line, key.Value, scenario.Suggestion(key.Value, names))
}

// checkValue checks the value of a field that holds a single number or text. It replaces a rate
// with a plain number.
func checkValue(node *ast.Node, field reflect.StructField) error {
	t := field.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	value := reflect.New(t).Elem()
	u, isText := value.Addr().Interface().(encoding.TextUnmarshaler)
	switch (*node).Type() {
	case ast.NullType, ast.AliasType, ast.TagType, ast.LiteralType:
		return nil
	case ast.MappingType, ast.SequenceType:
		if isText {
			return errors.New("got a list or a mapping, want a single value")
		}
		return nil
	}
	at := (*node).GetToken()
	var err error
	switch {
	case field.Tag.Get("check") == "rate":
		n, err := parseRate(at.Value, t == reflect.TypeFor[workload.Bytes]())
		plain := strconv.FormatFloat(n, 'f', -1, 64)
		at.Origin, at.Value = strings.Replace(at.Origin, at.Value, plain, 1), plain
		*node = ast.String(at)
		return err
	case isText:
		if err := u.UnmarshalText([]byte(at.Value)); err != nil {
			return err
		}
	case value.CanInt():
		var n int64
		n, err = strconv.ParseInt(at.Value, 0, 64)
		value.SetInt(n)
	case value.CanUint():
		var n uint64
		n, err = strconv.ParseUint(at.Value, 0, 64)
		value.SetUint(n)
	}
	if err != nil {
		return fmt.Errorf("got %s, want a whole number", at.Value)
	}
	if value.IsZero() && field.Tag.Get("check") == "positive" {
		return fmt.Errorf("got %s, want more than 0; omit the field to use the default", at.Value)
	}
	return nil
}

// parseRate parses a constant number of operations or bytes per second. It returns 0 for max.
func parseRate(text string, bytes bool) (float64, error) {
	text = strings.TrimSuffix(text, "/s")
	if text == "max" {
		return 0, nil
	}
	if bytes {
		n, err := workload.ParseBytes(text)
		if err != nil || n == 0 || n > math.MaxInt64/2 {
			return 0, fmt.Errorf("got %q, want a size per second such as 100MB/s, or max", text)
		}
		return float64(n), nil
	}
	p, _ := pace.Parse(text)
	if constant, ok := p.(pace.Constant); ok {
		return constant.Rate(), nil
	}
	return 0, fmt.Errorf("got %q, want a constant number per second such as 500 or 50k, or max", text)
}
