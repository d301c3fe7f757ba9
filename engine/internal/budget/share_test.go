package budget

import (
	"testing"

	"commitlab/engine/internal/storedir"
)

func TestShare_CountsForOtherStoresUntilRelease(t *testing.T) {
	files := StoreFiles{Dir: storedir.Layout(t.TempDir()), LogFileBytes: 100, MaxLogBytes: 950}
	alone := EstimateMappings(files)
	if alone.Log != 10 {
		t.Errorf("the log may grow to %d files, want 10", alone.Log)
	}
	share := NewShare()
	share.ExpectMappings(alone)
	if got := EstimateMappings(files).RestOfProcess; got != alone.Total() {
		t.Errorf("a second store expects %d other mappings, want %d", got, alone.Total())
	}
	share.Release()
	if got := EstimateMappings(files); got != alone {
		t.Errorf("after Release: got %+v, want %+v", got, alone)
	}
}
