package workload

import (
	"encoding"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"commitlab/bench/internal/textfile"
)

// maxFileBytes limits the size of a study or workload file, so that reading the wrong file or an
// endless device fails quickly.
const maxFileBytes = 1 << 20

// ReadFile returns the text of a study or workload file, without a byte order mark.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	// One byte more than the limit reveals a file that is too large.
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(f), maxFileBytes+1))
	if err != nil {
		return text, err
	}
	if len(text) > maxFileBytes {
		return text, fmt.Errorf("%s is too large: it has more than %d bytes", path, maxFileBytes)
	}
	return text, nil
}

// DecodeYAML decodes one YAML document into the value that v points to. The error lists every
// unknown field and invalid value with its line. A key of a mapping overrides a merged one (<<).
//
// The struct tag "yaml" names a field. The tag "check" may hold two options. A "positive" field
// must not be set to 0, because 0 means that it was omitted. A "rate" field is a float64 or Bytes
// per second, such as 50k or 100MB/s. A type can decode itself with UnmarshalText, or with
// UnmarshalYAML(decode func(any) error) error.
//
// The library only parses the text. Its decoder would truncate fractions silently, omit the line of
// some errors, and take an overridden key for a duplicate.
func DecodeYAML(data []byte, v any) error {
	file, err := parser.ParseBytes(data, 0) // the default mode, which drops comments
	if err != nil {
		return err
	}
	// The parser also returns empty documents, and one for a directive such as %YAML.
	docs := slices.DeleteFunc(file.Docs, func(d *ast.DocumentNode) bool {
		return d.Body == nil || d.Body.Type() == ast.DirectiveType
	})
	switch {
	case len(docs) == 0:
		return errors.New("the file is empty")
	case len(docs) > 1:
		return errors.New("the file contains more than one document")
	}
	root, err := anchors{}.resolve(docs[0].Body)
	if err != nil {
		return err
	}
	return root.decode(reflect.ValueOf(v).Elem(), "the document", noCheck)
}

// noCheck stands for the "check" tag of a value that is not a struct field.
const noCheck = ""

// A node is a YAML value whose aliases and merge keys have been resolved.
type node struct {
	kind        nodeKind
	line        int
	text        string  // of a scalar
	keys        []*node // of a mapping
	items       []*node // of a list, or the values of a mapping
	descendants int     // number of nodes below this one, if aliases were expanded
}

type nodeKind string

const (
	null    nodeKind = "nothing"
	scalar  nodeKind = "a single value"
	list    nodeKind = "a list"
	mapping nodeKind = "a mapping"
)

// anchors holds the values that aliases can refer to.
type anchors map[string]*node

// resolve converts a value from the parser to a node. It records each anchor (&name) in a, and
// replaces each alias (*name) with the anchor's node.
func (a anchors) resolve(source ast.Node) (*node, error) {
	// n is a scalar unless a case below changes it.
	n := &node{kind: scalar, line: source.GetToken().Position.Line, text: source.GetToken().Value}
	switch s := source.(type) {
	case *ast.NullNode:
		n.kind = null
	case *ast.LiteralNode:
		n.text = s.Value.Value
	case *ast.TagNode:
		return a.resolve(s.Value)
	case *ast.MappingKeyNode:
		return a.resolve(s.Value)
	case *ast.AnchorNode:
		anchored, err := a.resolve(s.Value)
		a[s.Name.GetToken().Value] = anchored
		return anchored, err
	case *ast.AliasNode:
		name := s.Value.GetToken().Value
		if a[name] == nil {
			return nil, fmt.Errorf("line %d: the anchor &%s is not defined before its alias", n.line, name)
		}
		return a[name], nil
	case *ast.SequenceNode:
		if err := a.resolveList(n, s.Values); err != nil {
			return nil, err
		}
	case *ast.MappingNode:
		if err := a.resolveMapping(n, s.Values); err != nil {
			return nil, err
		}
	case *ast.MappingValueNode: // a mapping with one entry
		if err := a.resolveMapping(n, []*ast.MappingValueNode{s}); err != nil {
			return nil, err
		}
	}
	if err := n.countDescendants(); err != nil {
		return nil, err
	}
	return n, nil
}

// countDescendants sets n.descendants to the number of values nested in n, with aliases expanded.
// It rejects a "YAML bomb", in which nested aliases make a small file expand exponentially.
// maxFileBytes serves as the limit, because a file without aliases cannot have more values than
// bytes.
func (n *node) countDescendants() error {
	for _, item := range n.items {
		n.descendants += 1 + item.descendants
		if n.descendants > maxFileBytes {
			return fmt.Errorf("line %d: aliases expand to more than %d values", n.line, maxFileBytes)
		}
	}
	return nil
}

// resolveList makes n a list with the given values.
func (a anchors) resolveList(n *node, values []ast.Node) error {
	n.kind = list
	n.items = make([]*node, len(values))
	for i, value := range values {
		item, err := a.resolve(value)
		if err != nil {
			return err
		}
		n.items[i] = item
	}
	return nil
}

// resolveMapping makes n a mapping with the given entries. The entries that a merge key (<<)
// supplies come last, and do not override a key that n already has.
func (a anchors) resolveMapping(n *node, entries []*ast.MappingValueNode) error {
	n.kind = mapping
	hasKey := make(map[string]bool)
	addIfNew := func(key, value *node) {
		if !hasKey[key.text] {
			hasKey[key.text] = true
			n.keys = append(n.keys, key)
			n.items = append(n.items, value)
		}
	}
	var mergeSources []*node
	for _, entry := range entries { // the parser has rejected duplicate keys
		key, keyErr := a.resolve(entry.Key)
		value, valueErr := a.resolve(entry.Value)
		if keyErr != nil || valueErr != nil {
			return errors.Join(keyErr, valueErr)
		}
		switch {
		case !entry.Key.IsMergeKey():
			addIfNew(key, value)
		case value.kind == list: // <<: [*a, *b]
			mergeSources = append(mergeSources, value.items...)
		default: // <<: *a
			mergeSources = append(mergeSources, value)
		}
	}
	for _, source := range mergeSources {
		if source.kind != mapping {
			return fmt.Errorf("line %d: <<: got %s, want a mapping", source.line, source.kind)
		}
		for i, key := range source.keys {
			addIfNew(key, source.items[i])
		}
	}
	return nil
}

// decode stores n in v. A null node leaves v unchanged. name identifies the value in error
// messages, and check holds the options of the struct tag "check"; see DecodeYAML.
func (n *node) decode(v reflect.Value, name, check string) error {
	if n.kind == null {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		return n.decode(v.Elem(), name, check)
	}
	target := v.Addr().Interface()
	if unmarshaler, ok := target.(interface{ UnmarshalYAML(func(any) error) error }); ok {
		decodeInto := func(pointer any) error { return n.decode(reflect.ValueOf(pointer).Elem(), name, check) }
		return unmarshaler.UnmarshalYAML(decodeInto)
	}
	if v.Kind() == reflect.Interface { // v becomes a string, a []any or a map[string]any
		value := reflect.New(defaultTypeOf[n.kind]).Elem()
		err := n.decode(value, name, check)
		v.Set(value) // even after an error, to keep the valid items
		return err
	}
	if want := n.requiredKind(v); n.kind != want {
		return fmt.Errorf("line %d: %s: got %s, want %s", n.line, name, n.kind, want)
	}
	return n.decodeContent(v, name, check)
}

// requiredKind returns the kind of YAML value that n must be in order to be stored in v. In
// general, a slice needs a list, a struct or a map needs a mapping, and any other type needs a
// scalar. A type with an UnmarshalText method takes a scalar instead; if it is a slice, it takes
// either.
func (n *node) requiredKind(v reflect.Value) nodeKind {
	_, hasTextForm := v.Addr().Interface().(encoding.TextUnmarshaler)
	switch v.Kind() {
	case reflect.Slice:
		if hasTextForm && n.kind == scalar {
			return scalar
		}
		return list
	case reflect.Struct, reflect.Map:
		if !hasTextForm {
			return mapping
		}
	}
	return scalar
}

// decodeContent stores a scalar, a list or a mapping in v. The caller, decode, has checked that the
// kind of n suits the type of v. It continues after an invalid item, to report all errors at once.
func (n *node) decodeContent(v reflect.Value, name, check string) error {
	var errs []error
	switch {
	case n.kind == scalar:
		if err := decodeScalar(n.text, v, check); err != nil {
			return fmt.Errorf("line %d: %s: %w", n.line, name, err)
		}
	case n.kind == list:
		v.Set(reflect.MakeSlice(v.Type(), len(n.items), len(n.items)))
		for i, item := range n.items {
			errs = append(errs, item.decode(v.Index(i), name, noCheck))
		}
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for i, key := range n.keys {
			mapKey := reflect.New(v.Type().Key()).Elem()
			mapValue := reflect.New(v.Type().Elem()).Elem()
			keyErr := key.decode(mapKey, name, noCheck)
			valueErr := n.items[i].decode(mapValue, key.text, noCheck)
			errs = append(errs, keyErr, valueErr)
			v.SetMapIndex(mapKey, mapValue)
		}
	default: // v is a struct
		for i, key := range n.keys {
			errs = append(errs, n.items[i].decodeField(v, key))
		}
	}
	return errors.Join(errs...)
}

// defaultTypeOf gives the type in which an interface value receives a node.
var defaultTypeOf = map[nodeKind]reflect.Type{
	scalar: reflect.TypeFor[string](), list: reflect.TypeFor[[]any](), mapping: reflect.TypeFor[map[string]any](),
}

// decodeField stores n in the field of the struct v whose "yaml" tag equals key. If there is no
// such field, the error suggests a similar name.
func (n *node) decodeField(v reflect.Value, key *node) error {
	var knownNames []string
	for _, field := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		switch name {
		case "", "-": // a file cannot set this field
		case key.text:
			return n.decode(v.FieldByIndex(field.Index), name, field.Tag.Get("check"))
		default:
			knownNames = append(knownNames, name)
		}
	}
	return fmt.Errorf("line %d: unknown field %q%s", key.line, key.text, Suggestion(key.text, knownNames))
}

// decodeScalar stores text in v, according to the options in the struct tag check. With "rate",
// text may end in a suffix such as "/s". With "positive", zero is an error.
func decodeScalar(text string, v reflect.Value, check string) error {
	isRate := strings.Contains(check, "rate")
	if isRate {
		text = perSecondSuffix.ReplaceAllString(text, "")
	}
	if err := parseScalar(text, v, isRate); err != nil {
		return err
	}
	if v.IsZero() && strings.Contains(check, "positive") {
		return fmt.Errorf("got %s, want more than 0; omit the field to use the default", text)
	}
	return nil
}

// parseScalar parses text according to the type of v, and sets v. If isRate is set, text is an
// amount per second without its "/s". After an error, the value of v is meaningless.
func parseScalar(text string, v reflect.Value, isRate bool) error {
	explainError := func(err error, expectedForm string) error {
		if err != nil {
			return fmt.Errorf("got %q, want %s", text, expectedForm)
		}
		return nil
	}
	unmarshaler, hasTextForm := v.Addr().Interface().(encoding.TextUnmarshaler)
	switch {
	case isRate && v.Type() == reflect.TypeFor[Bytes]():
		n, err := ParseByteRate(text + "/s")
		if err != nil {
			return err
		}
		v.SetInt(n)
		return nil
	case hasTextForm:
		return unmarshaler.UnmarshalText([]byte(text))
	case v.Kind() == reflect.String:
		v.SetString(text)
		return nil
	case v.Kind() == reflect.Bool:
		b, err := strconv.ParseBool(text)
		v.SetBool(b)
		return explainError(err, "true or false")
	case v.CanInt():
		i, err := strconv.ParseInt(text, 0, v.Type().Bits())
		v.SetInt(i)
		return explainError(err, "a whole number")
	case v.CanUint():
		i, err := strconv.ParseUint(text, 0, v.Type().Bits())
		v.SetUint(i)
		return explainError(err, "a whole number of 0 or more")
	case isRate:
		f, err := parseCount(text)
		v.SetFloat(f)
		return explainError(err, "a number per second such as 500 or 50k")
	default:
		f, err := strconv.ParseFloat(text, 64)
		v.SetFloat(f)
		return explainError(err, "a number")
	}
}
