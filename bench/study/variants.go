package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/machine"
	"commitlab/bench/result"
)

// Vary applies settings of the form KEY=VALUE or KEY=a,b,c to the last configuration. It replaces
// that configuration with one for each combination of values. For example, x=1,2 and y=3,4 give
// four configurations. After an error, s is unchanged.
func (s *Spec) Vary(settings []string) error {
	if len(s.Configs) == 0 {
		return nil // the plan reports this
	}
	last := len(s.Configs) - 1
	variants := s.Configs[last:]
	for _, setting := range settings {
		choices, err := alternatives(setting)
		if err != nil {
			return err
		}
		var combined []Config
		for _, variant := range variants {
			for _, choice := range choices {
				changed, err := variant.WithSettings([]string{choice})
				if err != nil {
					return err
				}
				combined = append(combined, changed)
			}
		}
		variants = combined
	}
	shortenNames(variants, s.Configs, settings)
	placeOnCurves(variants, s.Configs, settings)
	s.Configs = slices.Concat(s.Configs[:last], variants)
	return nil
}

// placeOnCurves gives the variants of the last configuration their places on the curves over the last
// setting that has several numbers, if there is one. Variants share a curve if their other settings agree.
func placeOnCurves(variants, configs []Config, settings []string) {
	var values []result.Value
	var listKeys []string
	for _, setting := range settings {
		choices, _ := alternatives(setting) // Vary has checked it
		if key, _, _ := strings.Cut(setting, "="); len(choices) > 1 {
			listKeys = append(listKeys, key)
		}
		if numbers := numbersOf(choices); numbers != nil {
			values = numbers
		}
	}
	original, others := configs[len(configs)-1], configs[:len(configs)-1]
	for i, c := range variants {
		at := slices.IndexFunc(values, func(v result.Value) bool { return c.Set[v.Field] == v.Text })
		if at < 0 {
			continue
		}
		name := cmp.Or(original.repeats, original.Name)
		for _, key := range listKeys {
			if key != values[at].Field {
				name += "+" + key + "=" + c.Set[key]
			}
		}
		if slices.ContainsFunc(others, func(other Config) bool { return other.Name == name }) {
			name += "+" + values[at].Field
		}
		variants[i].variant = &result.Variant{Value: values[at], Curve: name}
	}
}

// SetPressure sets the pressure of s if there is one text. With several, each gets a table, as each
// disk does. If s has only one configuration, each gets a copy of that instead.
func (s *Spec) SetPressure(texts []string) error {
	var pressures []machine.Pressure
	for _, text := range texts {
		pressure, err := machine.ParsePressure(text)
		if err != nil {
			return err
		}
		if slices.Contains(pressures, pressure) {
			return fmt.Errorf("the pressure %s is listed twice", text)
		}
		pressures = append(pressures, pressure)
	}
	s.Pressure, s.pressures = machine.Pressure{}, nil
	switch {
	case len(pressures) == 1:
		s.Pressure = pressures[0]
	case len(s.Configs) != 1:
		s.pressures = pressures
	default:
		s.Configs = slices.Repeat(s.Configs, len(texts))
		for i, text := range texts {
			c := &s.Configs[i]
			if pressures[i] != (machine.Pressure{}) {
				*c = c.renamed(safeName(c.Name + "+" + strings.NewReplacer("/s", "", ",", "+").Replace(text)))
			}
			c.Pressure = &text
		}
	}
	return nil
}

// alternatives splits KEY=a,b into KEY=a and KEY=b. It does not split at an escaped comma (\,), nor
// in the value of the key "jvm", because flags such as -Xlog:gc,safepoint contain commas.
func alternatives(setting string) ([]string, error) {
	const commaPlaceholder = "\x00" // cannot occur in an argument of a program
	key, list, found := strings.Cut(setting, "=")
	if !found {
		return []string{setting}, nil // WithSettings reports the missing "="
	}
	// Hide the commas that are not separators, and restore them after splitting.
	list = strings.ReplaceAll(list, `\,`, commaPlaceholder)
	if key == "jvm" {
		list = strings.ReplaceAll(list, ",", commaPlaceholder)
	}
	var choices []string
	for value := range strings.SplitSeq(list, ",") {
		if value == "" && list != "" { // KEY= alone is allowed, and sets an empty value
			return nil, fmt.Errorf("got %q, want a value on both sides of each comma", setting)
		}
		choices = append(choices, key+"="+strings.ReplaceAll(value, commaPlaceholder, ","))
	}
	return choices, nil
}
