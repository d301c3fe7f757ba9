package scenario

import (
	"flag"
	"testing"
	"time"
)

// long makes the stress tests run for a minute each and enables all cases.
var long = flag.Bool("long", false, "run each stress test for a minute, and run all cases")

// stressDuration returns how long a stress test runs.
func stressDuration() time.Duration {
	if *long {
		return time.Minute
	}
	return 200 * time.Millisecond
}

// cases returns how many of a test's n random cases to run: all with -long, otherwise an eighth.
func cases(n int) int {
	if *long {
		return n
	}
	return (n + 7) / 8
}

// everyOther returns the values of a series to test: all with -long, otherwise the first, the third
// and so on.
func everyOther[T any](series []T) (chosen []T) {
	for i, value := range series {
		if *long || i%2 == 0 {
			chosen = append(chosen, value)
		}
	}
	return chosen
}

// skipIfShort marks a slow test.
func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}
