package result

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestOpenZippedRuns_RejectsOversizedAndTruncatedArchives(t *testing.T) {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	must(t, w.AddFS(fstest.MapFS{"runs/a": {Data: make([]byte, 100)}, "runs/b": {Data: make([]byte, 100)}}))
	must(t, w.Close())
	for _, c := range []struct {
		name     string
		archive  []byte
		maxBytes uint64
		ok       bool
	}{
		{"at the limit", b.Bytes(), 200, true},
		{"over the limit", b.Bytes(), 199, false},
		{"truncated", b.Bytes()[:b.Len()-4], 200, false},
		{"empty", nil, 200, false},
	} {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, ZipFile), c.archive, 0o666))
		if runs, err := openZippedRuns(dir, c.maxBytes); (err == nil) != c.ok || (runs != nil) != c.ok {
			t.Errorf("%s: got %v, %v; want success: %t", c.name, runs, err, c.ok)
		}
	}
}
