// Package option resolves settings. Each package of the store has a struct of its own
// settings: plain data with JSON names, whose zero values mean the defaults. Its Resolve
// method calls a [Resolver] for each field, which fills in the default and keeps every
// bad value, so that one error names all of them.
//
// Sizes are bytes, times are milliseconds, a switch is [On] or [Off].
package option

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Values of an option that is a switch.
const (
	On  = "on"
	Off = "off"
)

// ErrBad is wrapped by the error for each bad value.
var ErrBad = errors.New("bad option")

// A Resolver fills in defaults and collects errors. The zero value is ready to use.
type Resolver struct{ errs []error }

// Err returns the errors of all bad values, joined; nil if there are none.
func (r *Resolver) Err() error { return errors.Join(r.errs...) }

// Reject adds an error for the value of an option. want describes what is accepted.
func (r *Resolver) Reject(name string, got any, want string) {
	r.errs = append(r.errs, fmt.Errorf("%w %s: got %v, expected %s", ErrBad, name, got, want))
}

// Size resolves a number of bytes or milliseconds from least to most. What is computed with
// the largest must not overflow: a time.Duration bears 1<<43 milliseconds.
func (r *Resolver) Size(name string, v *int64, byDefault, least, most int64) {
	if *v == 0 {
		*v = byDefault
	}
	if *v < least || *v > most {
		r.Reject(name, *v, fmt.Sprintf("%d to %d", least, most))
	}
}

// Count resolves a number of things in the same way.
func (r *Resolver) Count(name string, v *int, byDefault, least, most int) {
	n := int64(*v)
	r.Size(name, &n, int64(byDefault), int64(least), int64(most))
	*v = int(n)
}

// Word resolves one of several words; the first is the default.
func Word[T ~string](r *Resolver, name string, v *T, words ...T) {
	if *v == "" {
		*v = words[0]
	}
	if !slices.Contains(words, *v) {
		list := make([]string, len(words))
		for i, w := range words {
			list[i] = string(w)
		}
		r.Reject(name, *v, strings.Join(list, ", "))
	}
}
