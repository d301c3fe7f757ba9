package audit_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"commitlab/engine/audit"
)

func TestDump_ListsNothingAfterItsContextEnds(t *testing.T) {
	dir := written(t)
	for name, list := range map[string]func(context.Context, string, func(fmt.Stringer) error) error{
		"Records": audit.Dump{}.Records,
		"Entries": audit.Dump{}.Entries,
	} {
		ctx, cancel := context.WithCancel(t.Context())
		lines := 0
		err := list(ctx, dir, func(fmt.Stringer) error {
			lines++
			cancel()
			return nil
		})
		if lines != 1 || !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %d lines and %v, want one line and the error of the context", name, lines, err)
		}
	}
}
