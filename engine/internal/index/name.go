package index

import (
	"fmt"
	"strings"
	"time"
)

// nameLayout is the time format of an index file name, except that the name omits the dot.
const nameLayout = "20060102150405.000"

const nameDigits = 17

// fileName returns the name of an index file created at t, in t's time zone.
func fileName(t time.Time) string {
	return strings.Replace(t.Format(nameLayout), ".", "", 1)
}

// isFileName reports whether name is a time in the format of an index file name. Other numbers, and
// times in the year 9999, are rejected because nextName must be able to continue after any index
// file.
func isFileName(name string) bool {
	if len(name) != nameDigits || strings.Trim(name, "0123456789") != "" {
		return false
	}
	t, err := parseName(name)
	return err == nil && t.Year() < 9999
}

// parseName returns the time in a name of nameDigits digits.
func parseName(name string) (time.Time, error) {
	const millisecondsAt = nameDigits - 3
	return time.Parse(nameLayout, name[:millisecondsAt]+"."+name[millisecondsAt:])
}

// nextName returns the name for a new index file. Names are timestamps and must increase. lastName
// is the greatest existing name, or "" if there is none. If the current time does not sort after
// lastName, for example because the clock was set back, the result is lastName plus one
// millisecond.
func nextName(lastName string, now time.Time) (string, error) {
	name := fileName(now)
	if len(name) == nameDigits && name > lastName {
		return name, nil
	}
	if len(lastName) != nameDigits { // there is no earlier name to continue from
		return "", fmt.Errorf("index: the time %v cannot be formatted as a 17-digit file name", now)
	}
	t, err := parseName(lastName)
	if err != nil {
		return "", fmt.Errorf("index: cannot choose a file name that sorts after %s: %w", lastName, err)
	}
	name = fileName(t.Add(time.Millisecond))
	if len(name) != nameDigits || name <= lastName {
		return "", fmt.Errorf("index: cannot choose a file name that sorts after %s", lastName)
	}
	return name, nil
}
