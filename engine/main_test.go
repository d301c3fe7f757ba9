package engine

import (
	"fmt"
	"testing"

	"go.uber.org/goleak"
)

// Most tests of the store are in internal/scenario.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Without this, go test -bench would pass without a word about where the benchmarks are.
func BenchmarkStore(b *testing.B) {
	fmt.Println("The benchmarks of the store are in ./bench. Run: go test ./bench -run '^$' -bench .")
	b.SkipNow() // a skip's own message appears only with -v
}
