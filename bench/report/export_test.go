package report

import (
	"errors"
	"strings"
	"testing"
)

func TestExport_WithoutLogsHasDataOrFails(t *testing.T) {
	r := synthetic(1, threeStores[:2]...)
	r.Runs[0].DropLog()
	tables := analyze(t, r)
	for format, want := range map[string]error{"json": nil, "bench": nil, "svg": nil, "csv": errNoHistograms} {
		var b strings.Builder
		err := Export(&b, format, tables)
		hasData := strings.Contains(b.String(), r.Runs[0].Config)
		if !errors.Is(err, want) || err == nil && !hasData || err != nil && b.Len() > 0 {
			t.Errorf("%s: got %d bytes and the error %v, want %v", format, b.Len(), err, want)
		}
	}
	if _, err := WritePercentileTables(t.TempDir(), tables); !errors.Is(err, errNoHistograms) {
		t.Errorf("hgrm: got the error %v, want %v", err, errNoHistograms)
	}
}
