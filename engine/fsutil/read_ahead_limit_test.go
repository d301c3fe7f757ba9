package fsutil

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestReadAheadOf_FindsTheSettingsOfTheDisk(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"sda/queue/read_ahead_kb":  {Data: []byte("16\n")},
		"sda/queue/max_sectors_kb": {Data: []byte("64\n")},
		"sda/sda1/partition":       {Data: []byte("1\n")},
		"8:0":                      {Data: []byte("sda"), Mode: os.ModeSymlink},
		"8:1":                      {Data: []byte("sda/sda1"), Mode: os.ModeSymlink},
	})
	if err != nil {
		t.Fatal(err)
	}
	sda := ReadAheadSettings{WindowBytes: 16 << 10, WillNeedBytes: 64 << 10}
	for device, want := range map[string]ReadAheadSettings{"8:0": sda, "8:1": sda, "0:40": {}} {
		if got := readAheadOfDevice(filepath.Join(dir, device)); got != want {
			t.Errorf("device %s: got %+v, want %+v", device, got, want)
		}
	}
}
