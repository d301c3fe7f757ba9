// Package human formats sizes and counts for people to read.
package human

import (
	"math"
	"strconv"
)

// Size formats a number of bytes with a binary unit, such as "1.5 GiB". It formats the largest
// uint64 as "unlimited".
func Size[T int | int64 | uint64](n T) string {
	if uint64(n) == math.MaxUint64 {
		return "unlimited"
	}
	size := float64(n)
	unit := "B"
	for _, u := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if size < 1024 {
			break
		}
		size /= 1024
		unit = u
	}
	roundedToTenths := math.Round(size*10) / 10
	return strconv.FormatFloat(roundedToTenths, 'f', -1, 64) + " " + unit
}

// Count formats a number with a noun whose plural is regular, such as "1 CPU" or "64 queues".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
