package brokerconf

import (
	"errors"
	"fmt"
	"regexp"
)

// CheckOverrides checks settings that come from a command line instead of a file. It returns an
// error for each one that RocketMQ does not know, or that would not work as written.
func CheckOverrides(v Version, settings map[string]string) error {
	file, err := Parse(new(File).WithOverrides(settings))
	if err != nil {
		return err
	}
	var errs []error
	for _, f := range file.Examine(v, 0).Findings {
		for _, e := range file.entries {
			if e.line != f.Line || f.Consequence == Harmless && isWellFormed(v, e) {
				continue
			}
			err := fmt.Errorf("setting %s: %s", e.key, lineReference.ReplaceAllString(f.Problem, ""))
			if f.Fix != "" {
				err = fmt.Errorf("%w; try %s", err, f.Fix)
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// isWellFormed reports whether RocketMQ knows the key of an entry, and reads its value as intended.
func isWellFormed(v Version, e entry) bool {
	k, known := v.keys()[e.key]
	value, parsed := k.parse(v, e.value)
	return known && readsAsIntended(e, k, value, parsed)
}

var lineReference = regexp.MustCompile(` in line \d+`)

// IsDefault reports whether value is the default of key on this machine.
func (v Version) IsDefault(key, value string) bool {
	k, known := v.keys()[key]
	canonical, valid := k.parse(v, value)
	return known && valid && canonical == k.defaultValue
}

// NeedsBroker reports whether key is a setting of a part of the broker outside its store.
func (v Version) NeedsBroker(key string) bool {
	k, known := v.keys()[key]
	return known && k.component != "store"
}
