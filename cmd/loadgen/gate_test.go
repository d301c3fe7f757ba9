package main

import (
	"errors"
	"io"
	"testing"

	"commitlab/bench/compare"
)

func TestStudy_RefusesAGateThatCannotDecide(t *testing.T) {
	for _, flag := range []string{"--blocks=5", "--config=tuned", "--shard=1/2"} {
		args := []string{"study", "--fail-if-worse=50", "--workload", tinyFile, "--out", t.TempDir(), flag}
		err := run(t.Context(), args, nil, io.Discard, io.Discard)
		if exitCode(err) != exitUsage || !errors.Is(err, compare.ErrUndecided) {
			t.Errorf("%s: got %v", flag, err)
		}
	}
}
