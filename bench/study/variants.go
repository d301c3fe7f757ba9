package study

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/machine"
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
	s.Configs = slices.Concat(s.Configs[:last], variants)
	return nil
}

// SetPressure sets the pressure of s if there is one text. With several, it replaces the only
// configuration of s with a copy for each pressure.
func (s *Spec) SetPressure(texts []string) (err error) {
	if len(texts) == 1 {
		s.Pressure, err = machine.ParsePressure(texts[0])
		return err
	}
	if len(s.Configs) != 1 {
		return fmt.Errorf("to compare pressures, choose one configuration with --config; got %d", len(s.Configs))
	}
	var variants []Config
	for _, text := range texts {
		pressure, err := machine.ParsePressure(text)
		if err != nil {
			return err
		}
		c := s.Configs[0]
		if pressure != (machine.Pressure{}) {
			c = c.renamed(safeName(c.Name + "+" + strings.NewReplacer("/s", "", ",", "+").Replace(text)))
		}
		c.Pressure = &text
		variants = append(variants, c)
	}
	s.Configs, s.Pressure = variants, machine.Pressure{}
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
