package workload

import "fmt"

// A Definition is a workload as YAML gives it: the fields of a [Spec], and optionally a "base".
// That is the name or path of the workload that supplies the omitted fields. [DecodeYAML] fills it.
type Definition struct {
	own    definitionFields
	decode func(any) error // sets only the fields that the YAML has
}

type definitionFields struct {
	Base string `yaml:"base"`
	Spec
}

// UnmarshalYAML decodes a mapping. It does not read the base yet.
func (d *Definition) UnmarshalYAML(decode func(any) error) error {
	d.decode = decode
	return decode(&d.own)
}

// Resolve reads the base and returns the resolved workload. A relative path starts at dir.
func (d *Definition) Resolve(dir string) (Spec, error) {
	s, err := d.inherit(dir, nil)
	if err != nil {
		return Spec{}, err
	}
	return s.Resolve()
}

// inherit returns the fields of d on top of those of its base. It fills in no defaults, because
// they depend on the final fields. The parameter "reading" is that of loadFields.
func (d *Definition) inherit(dir string, reading []string) (Spec, error) {
	if d.own.Base == "" {
		return d.own.Spec, nil
	}
	base, err := loadFields(d.own.Base, dir, reading)
	if err != nil {
		return Spec{}, fmt.Errorf("base: %w", err)
	}
	var given map[string]any
	if err := d.decode(&given); err != nil {
		return Spec{}, err
	}

	// Leave out what would contradict the new fields.
	base.Name = ""
	if given["rate"] != nil {
		base.Steps = nil
	}
	if len(d.own.Steps) > 0 && len(base.Rate) > 1 {
		base.Rate = nil
	}
	if given["groups"] != nil && !d.own.lags() {
		base.CatchUp = 0
	}

	merged := definitionFields{Spec: base}
	err = d.decode(&merged)
	return merged.Spec, err
}
