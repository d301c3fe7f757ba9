package workload

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"commitlab/bench/result"
)

// variableFields lists the fields that hold one number or size of the load.
var variableFields = []string{
	"size", "memory", "producers", "queues", "topics", "lookups", "rate", "catchUp", "batch", "log", "file",
	"skew", "compressible", "tags", "delayed", "duration", "arrivals",
}

// A Sweep gives one field of a workload several values. The zero Sweep varies nothing.
type Sweep struct {
	Field  string
	Values []result.Value // in ascending order
	texts  map[result.Value]string
}

// ParseSweep parses the values of a field, each in the syntax of a workload file.
func ParseSweep(name string, texts []string) (Sweep, error) {
	const maxValues = 100
	if !slices.Contains(variableFields, name) {
		return Sweep{}, fmt.Errorf("cannot vary %q; the numbers and sizes of a workload are %s",
			name, strings.Join(variableFields, ", "))
	}
	if len(texts) < 2 || len(texts) > maxValues {
		return Sweep{}, fmt.Errorf("%s: want 2 to %d values, got %d", name, maxValues, len(texts))
	}
	s := Sweep{Field: name, texts: map[result.Value]string{}}
	units := map[bool]bool{} // of a rate: whether it is in bytes
	for _, text := range texts {
		if strings.TrimSpace(text) == "" {
			return Sweep{}, fmt.Errorf("%s: want a value on both sides of each comma", name)
		}
		var alone Spec
		target, err := alone.setField(name, text)
		if err != nil {
			return Sweep{}, err
		}
		v, err := valueOf(name, target)
		if err != nil {
			return Sweep{}, fmt.Errorf("%s: got %q, %w", name, text, err)
		}
		if slices.ContainsFunc(s.Values, func(other result.Value) bool { return other.Number == v.Number }) {
			return Sweep{}, fmt.Errorf("%s: the value %s is listed twice", name, text)
		}
		units[len(alone.Rate) > 0 && alone.Rate[0].InBytes] = true
		s.Values, s.texts[v] = append(s.Values, v), text
	}
	if len(units) > 1 {
		return Sweep{}, errors.New("rate: want all values in messages per second, or all in bytes")
	}
	slices.SortFunc(s.Values, func(a, b result.Value) int { return cmp.Compare(rank(a), rank(b)) })
	return s, nil
}

func rank(v result.Value) float64 {
	if v.Text == result.Unlimited {
		return math.Inf(1)
	}
	return v.Number
}

// Apply returns the resolved workload w with one of the Values.
func (s Sweep) Apply(w Spec, v result.Value) (Spec, error) {
	w = w.withoutDependentDefaults()
	if _, err := w.setField(s.Field, s.texts[v]); err != nil {
		return w, err
	}
	if s.Field == "rate" {
		w.Steps = nil
	}
	return w.Resolve()
}

// setField stores a value as a workload file would, and returns the field.
func (s *Spec) setField(name, text string) (reflect.Value, error) {
	f, _ := structField(reflect.TypeFor[Spec](), name)
	target := reflect.ValueOf(s).Elem().FieldByIndex(f.Index)
	node := yaml.Node{Kind: yaml.ScalarNode, Value: strings.TrimSpace(text)}
	if err := (field{name, f.Tag.Get("check")}).decodeScalar(node, target); err != nil {
		return target, fmt.Errorf("%s: %w", name, err)
	}
	return target, nil
}

// valueOf describes the content of a field. The error says what it wants instead.
func valueOf(name string, target reflect.Value) (result.Value, error) {
	v := result.Value{Field: name}
	switch x := target.Interface().(type) {
	case Sizes:
		if x.Min() != x.Max() {
			return v, errors.New("want one size and no range")
		}
		v.Number, v.Text = float64(x.Max()), sizeText(Bytes(x.Max()))
	case Bytes:
		v.Number, v.Text = float64(x), sizeText(x)
		switch {
		case name == "memory" && x == 0:
			v.Text = result.Unlimited
		case name == "catchUp" && x == result.MaxCatchUp:
			v.Text = "max"
		case name == "catchUp":
			v.Text += "/s"
		}
	case Rates:
		if len(x) != 1 {
			return v, errors.New("want one rate")
		}
		v.Number, v.Text = x[0].PerSecond, x[0].String()
		if x[0].InBytes { // "appends/s" would be the wrong unit
			v.Field, v.Text = "throughput", sizeText(Bytes(v.Number))+"/s"
		}
	case Duration:
		v.Number, v.Text = float64(x), time.Duration(x).String()
	default: // a plain number
		v.Number = target.Convert(reflect.TypeFor[float64]()).Float()
		v.Text = formatNumber(v.Number)
	}
	if math.IsNaN(v.Number) || math.IsInf(v.Number, 0) {
		return v, errors.New("want a finite number")
	}
	return v, nil
}

// sizeText returns an exact size with a space before its unit, such as "100 B".
func sizeText(b Bytes) string {
	text := b.String()
	unit := strings.TrimLeft(text, "0123456789")
	return strings.TrimSuffix(text, unit) + " " + cmp.Or(unit, "B")
}

// ParseSetting returns the value of a store's setting, if that is a number, a duration or a size.
func ParseSetting(key, text string) (v result.Value, ok bool) {
	v = result.Value{Field: key, Text: text}
	if n, err := parseCount(text); err == nil {
		v.Number = n
	} else if d, err := time.ParseDuration(text); err == nil {
		v.Number = float64(d)
	} else if n, err := ParseBytes(text); err == nil {
		v.Number = float64(n)
	} else {
		return v, false
	}
	return v, true
}
