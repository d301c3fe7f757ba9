package pace

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Parse parses a schedule in one of these forms:
//
//	max                      closed loop (also the empty string)
//	200000   200k   1.5M     constant rate per second
//	ramp:1k-100k/10s         from 1,000/s to 100,000/s within 10 s, then constant
//	step:1k,5k,20k/10s       each rate for 10 s; the last rate continues
//	poisson:5k               independent arrivals, 5,000/s on average
//	poisson:5k/seed=7        the same with another seed (default 1)
//	burst:100/10ms           100 operations at once, every 10 ms
func Parse(s string) (Pacer, error) {
	p, err := parse(s)
	if err != nil {
		return nil, fmt.Errorf("rate %q: %w", s, err)
	}
	return p, nil
}

func parse(s string) (Pacer, error) {
	if s == "" || s == "max" {
		return Closed{}, nil
	}
	kind, rest, hasKind := strings.Cut(s, ":")
	if !hasKind {
		rates, err := parseRates(s)
		if err != nil {
			return nil, err
		}
		return NewConstant(rates[0])
	}
	body, tail, hasTail := strings.Cut(rest, "/")
	if kind == "poisson" {
		return parsePoisson(body, tail, hasTail)
	}
	if !hasTail {
		return nil, fmt.Errorf("the schedule must end with a slash and a duration, as in %s:.../10s", kind)
	}
	span, err := time.ParseDuration(tail)
	if err != nil {
		return nil, err
	}
	switch kind {
	case "ramp":
		ends, err := parseRates(strings.Split(body, "-")...)
		if err != nil {
			return nil, err
		}
		if len(ends) != 2 {
			return nil, fmt.Errorf("a ramp needs two rates separated by a dash, got %q", body)
		}
		return newRamp(ends[0], ends[1], span)
	case "step":
		rates, err := parseRates(strings.Split(body, ",")...)
		if err != nil {
			return nil, err
		}
		return newStep(span, rates...)
	case "burst":
		size, err := strconv.ParseUint(body, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("burst size: %w", err)
		}
		return NewBurst(size, span)
	}
	return nil, fmt.Errorf("unknown kind of schedule %q; use ramp, step, poisson or burst", kind)
}

func parsePoisson(body, tail string, hasTail bool) (Pacer, error) {
	rates, err := parseRates(body)
	if err != nil {
		return nil, err
	}
	seed := uint64(1)
	if hasTail {
		digits, ok := strings.CutPrefix(tail, "seed=")
		if !ok {
			return nil, fmt.Errorf("expected seed=NUMBER after the slash, got %q", tail)
		}
		if seed, err = strconv.ParseUint(digits, 10, 64); err != nil {
			return nil, fmt.Errorf("seed: %w", err)
		}
	}
	return newPoisson(rates[0], seed)
}

// parseRates parses numbers with an optional suffix: k for thousands or M for millions.
func parseRates(words ...string) ([]float64, error) {
	rates := make([]float64, len(words))
	for i, word := range words {
		digits, factor := word, 1.0
		if d, ok := strings.CutSuffix(word, "k"); ok {
			digits, factor = d, 1e3
		} else if d, ok := strings.CutSuffix(word, "M"); ok {
			digits, factor = d, 1e6
		}
		number, err := strconv.ParseFloat(digits, 64)
		if err != nil {
			return nil, fmt.Errorf("%q is not a number of operations per second, such as 500, 200k or 1.5M", word)
		}
		rates[i] = number * factor
	}
	return rates, nil
}

// formatRate formats a rate so that parseRates returns exactly the same value.
func formatRate(perSecond float64) string {
	return strconv.FormatFloat(perSecond, 'f', -1, 64)
}
