package study

import (
	"runtime"
	"slices"
	"testing"

	"commitlab/bench/result"
)

func TestExecute_ReportsProcessMemory(t *testing.T) {
	held := slices.Repeat([]byte{1}, 64<<20)
	r := runOf(t, `{scenario: append, size: 4KiB, rate: 2000}`)
	r.Root = t.TempDir()
	_, s := execute(t, t.Context(), r)
	runtime.KeepAlive(held)
	if got, _ := s.Value(result.Metric{Op: "append", Kind: result.Memory}); got < 64<<20 || got > 2<<30 {
		t.Errorf("memory: %.0f bytes, want the 64 MiB that the test holds plus the harness's own memory", got)
	}
}
