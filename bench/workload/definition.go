package workload

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// A Definition is a workload as YAML gives it: the fields of a [Spec], and optionally a "base".
// That is the name or path of the workload that supplies the omitted fields. [DecodeYAML] fills it.
type Definition struct {
	ownFields definitionFields
	decode    func(any) error // sets only the fields that the YAML has
}

type definitionFields struct {
	Base string `yaml:"base"`
	Spec
}

// UnmarshalYAML decodes the fields that the YAML itself sets. It also keeps decode, so that the
// same YAML can later be decoded on top of the base workload, which is not loaded yet.
func (d *Definition) UnmarshalYAML(decode func(any) error) error {
	d.decode = decode
	return decode(&d.ownFields)
}

// Resolve reads the base and returns the resolved workload. A relative path starts at dir.
func (d *Definition) Resolve(dir string) (Spec, error) {
	s, err := d.mergeWithBase(dir, nil) // no file is being loaded yet
	if err != nil {
		return Spec{}, err
	}
	return s.Resolve()
}

// Apply returns the resolved workload s with the fields that d sets. A default of s follows the
// field that it depends on. The result offers the same rates, so d cannot set those.
func (d *Definition) Apply(s Spec) (Spec, error) {
	for _, name := range []string{"base", "name", "rate", "steps", "duration", "peak", "catchUp", "lookups"} {
		if d.Sets(name) {
			return s, fmt.Errorf("%s is the same for all configurations; set it in the study's workload", name)
		}
	}
	changed := definitionFields{Spec: s.withoutDependentDefaults()}
	if err := d.decode(&changed); err != nil {
		return s, err
	}
	if changed.hasLaggingGroup() != s.hasLaggingGroup() {
		return s, errors.New("groups: either all configurations have a group with a lag, or none")
	}
	return changed.Resolve()
}

// Sets reports whether the YAML of d has a field.
func (d *Definition) Sets(name string) bool {
	var givenFields map[string]any
	_ = d.decode(&givenFields) // UnmarshalYAML has decoded the same mapping
	_, given := givenFields[name]
	return given
}

// withoutDependentDefaults clears the fields of s whose value is a default that depends on another field.
func (s Spec) withoutDependentDefaults() Spec {
	if s.Producers == s.defaultProducers() {
		s.Producers = 0
	}
	s.Groups = slices.Clone(s.Groups)
	for i, g := range s.Groups {
		if g.Topics == s.Topics {
			s.Groups[i].Topics = 0 // all
		}
	}
	return s
}

// HasField reports whether a workload file has a field with this name.
func HasField(name string) bool {
	for f := range reflect.TypeFor[Spec]().Fields() {
		if f.Tag.Get("yaml") == name {
			return true
		}
	}
	return false
}

// mergeWithBase loads the base workload of d, and overrides it with the fields that d sets.
// Defaults are not filled in, because they depend on the final fields. A relative path to the base
// starts at dir. openPaths lists the files that are already being loaded, to detect a cycle.
func (d *Definition) mergeWithBase(dir string, openPaths []string) (Spec, error) {
	if d.ownFields.Base == "" {
		return d.ownFields.Spec, nil
	}
	base, err := loadUnresolved(d.ownFields.Base, dir, openPaths)
	if err != nil {
		return Spec{}, fmt.Errorf("base: %w", err)
	}
	var givenFields map[string]any // unlike d.ownFields, it distinguishes an empty field from an omitted one
	if err := d.decode(&givenFields); err != nil {
		return Spec{}, err
	}

	// Clear the fields of the base that would contradict the fields of d.
	base.Name = ""
	if givenFields["rate"] != nil {
		base.Steps = nil
	}
	if len(d.ownFields.Steps) > 0 && len(base.Rate) > 1 { // steps can inherit one rate, but not several
		base.Rate = nil
	}
	if givenFields["groups"] != nil && !d.ownFields.hasLaggingGroup() {
		base.CatchUpRate = 0
	}

	merged := definitionFields{Spec: base}
	err = d.decode(&merged) // overwrites only the fields that the YAML has
	return merged.Spec, err
}
