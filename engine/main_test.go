package engine

import (
	"testing"

	"go.uber.org/goleak"
)

// Most tests of the store are in internal/scenario.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
