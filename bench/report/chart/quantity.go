package chart

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// NoData is displayed in place of a missing value.
const NoData = "–"

// unit is a unit of time and its length in nanoseconds.
type unit struct {
	nanos float64
	name  string
}

var units = []unit{{1, "ns"}, {1e3, "µs"}, {1e6, "ms"}, {1e9, "s"}}

// unitFor chooses the time unit for displaying a duration in nanoseconds, so that the rounded value
// is from 1 to 999. For example, 999.9 ns is shown as 1.00 µs and not as 1000 ns.
func unitFor(ns float64) unit {
	const roundsToOne = 0.9995 // with three significant digits
	best := units[0]
	for _, u := range units[1:] {
		if ns >= roundsToOne*u.nanos {
			best = u
		}
	}
	return best
}

// Duration formats ns nanoseconds with three significant digits and a unit, such as "812 ns" or
// "3.07 µs". It returns [NoData] for NaN and negative values.
func Duration(ns float64) string {
	if math.IsNaN(ns) || ns < 0 {
		return NoData
	}
	u := unitFor(ns)
	return durationDigits(ns, u) + " " + u.name
}

// durationDigits formats ns in the unit u, without the unit's name. Nanoseconds get no decimals.
func durationDigits(ns float64, u unit) string {
	if u.nanos == 1 {
		return strconv.FormatFloat(math.Round(ns), 'f', 0, 64)
	}
	return Significant(ns/u.nanos, 3)
}

// Significant formats v with n significant digits and no exponent. All digits before the decimal
// point are kept, even if there are more than n. It returns [NoData] if v is not finite.
func Significant(v float64, n int) string {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return NoData
	}
	if v == 0 {
		return "0"
	}
	// Round first, because rounding can add a digit before the point, as from 9.996 to 10.0.
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(v, 'e', n-1, 64), 64)
	if err != nil { // rounding went beyond the largest float64
		return NoData
	}
	exponent := int(math.Floor(math.Log10(math.Abs(rounded))))
	decimals := n - 1 - exponent // 12.34 has the exponent 1, so three digits need one decimal
	return strconv.FormatFloat(v, 'f', max(decimals, 0), 64)
}

// Count formats an integer with commas as thousands separators.
func Count(n int64) string {
	digits := strconv.FormatInt(n, 10)
	// Insert commas from the right, but none directly after a minus sign.
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// PerSecond formats a rate, without a unit. Rates of 100 or more are rounded to an integer.
func PerSecond(r float64) string {
	switch {
	case math.IsNaN(r) || math.IsInf(r, 0):
		return NoData
	case math.Abs(r) >= 100:
		return Count(int64(math.Round(r)))
	default:
		return Significant(r, 3)
	}
}

// ShortNumber formats a number with at most three significant digits and the suffix k or M, such as
// "50k" or "1.25M".
func ShortNumber(v float64) string {
	const roundsToThousand = 999.5 // with three significant digits
	suffix := ""
	for _, s := range []string{"k", "M"} {
		if v >= roundsToThousand {
			v /= 1000
			suffix = s
		}
	}
	return trimZeros(Significant(v, 3)) + suffix
}

// RoundDuration is like [Duration] but omits trailing zeros, for a value that was chosen and not
// measured, such as "50 ms". Whole hours, and whole minutes from two on, are shown in those units.
func RoundDuration(ns float64) string {
	switch d := time.Duration(ns); {
	case d >= time.Hour && d%time.Hour == 0:
		return fmt.Sprintf("%d h", d/time.Hour)
	case d > time.Minute && d%time.Minute == 0:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	u := unitFor(ns)
	return trimZeros(durationDigits(ns, u)) + " " + u.name
}

func trimZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// Elapsed formats a time within a run, such as "2.4 s", "7m05s" or "13h07m42s".
func Elapsed(d time.Duration) string {
	seconds := int64(d / time.Second)
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", seconds/60, seconds%60)
	}
	return fmt.Sprintf("%dh%02dm%02ds", seconds/3600, seconds/60%60, seconds%60)
}
