package fsutil

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// In giampaolo/psutil#829, the usage ratio differed from that of df because of reserved blocks, and
// was 0 or NaN for a file system without capacity.
func TestRatio_IgnoresReservedBlocks(t *testing.T) {
	for _, c := range []struct {
		usage DiskUsage
		want  float64
	}{
		{DiskUsage{Total: 1000, Free: 150, Available: 100}, 0.90}, // not 0.85
		{DiskUsage{Total: 1000, Free: 1000, Available: 950}, 0},
		{DiskUsage{Total: 1000, Free: 50, Available: 0}, 1},
		{DiskUsage{Total: 1000, Free: 0, Available: 0}, 1},
		{DiskUsage{Total: 1000, Free: 999, Available: 999}, 0.01}, // rounded up
		{DiskUsage{Total: 1000, Free: 250, Available: 250}, 0.75}, // exact
		{DiskUsage{Total: math.MaxUint64, Free: math.MaxUint64 / 2, Available: math.MaxUint64 / 2}, 0.51},
	} {
		if got, err := c.usage.Ratio(); err != nil || got != c.want {
			t.Errorf("%+v: got %v, %v, want %v", c.usage, got, err, c.want)
		}
	}
	for _, none := range []DiskUsage{{}, {Total: 1000, Free: 1000, Available: 0}} {
		if got, err := none.Ratio(); !errors.Is(err, errNoSize) {
			t.Errorf("%+v: got %v, %v, want errNoSize", none, got, err)
		}
	}
	for _, impossible := range []DiskUsage{{Total: 10, Free: 11}, {Total: 10, Free: 5, Available: 6}} {
		if got, err := impossible.Ratio(); err == nil {
			t.Errorf("%+v: got %v, want an error", impossible, got)
		}
	}
}

func TestUsage_ReadsARealFileSystem(t *testing.T) {
	usage, err := Usage(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ratio, err := usage.Ratio()
	if err != nil || ratio <= 0 || ratio > 1 {
		t.Errorf("%+v has ratio %v, %v", usage, ratio, err)
	}
	if _, err := Usage(t.TempDir() + "/missing"); err == nil {
		t.Error("no error for a missing path")
	}
}

func TestRatio_FailsForProc(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	usage, err := Usage("/proc")
	if err != nil {
		t.Skipf("no /proc: %v", err)
	}
	if ratio, err := usage.Ratio(); !errors.Is(err, errNoSize) {
		t.Errorf("got %v, %v, want errNoSize", ratio, err)
	}
}

func TestMapCountLimit_ReadsTheKernelSetting(t *testing.T) {
	limit, err := MapCountLimit()
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skipf("needs vm.max_map_count: %v", err)
	}
	if err != nil || limit < 1000 {
		t.Errorf("got %d, %v", limit, err)
	}
}

func TestAllocated_CountsBlocksAndSkipsHoles(t *testing.T) {
	dir := t.TempDir()
	empty, err := Allocated(dir)
	if err != nil || empty != 0 {
		t.Fatalf("an empty directory takes %d bytes, %v; want none", empty, err)
	}
	sparse := filepath.Join(dir, "below", "sparse")
	if err := os.Mkdir(filepath.Dir(sparse), 0o777); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(sparse)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	// Blocks are allocated at write-back.
	if err := errors.Join(f.Truncate(1<<30), f.Sync()); err != nil {
		t.Fatal(err)
	}
	if got, err := Allocated(dir); err != nil || got < 1<<20 || got > 2<<20 {
		t.Errorf("a file of 1 MiB and a hole takes %d bytes, %v; want about 1 MiB", got, err)
	}
	if _, err := Allocated(filepath.Join(dir, "absent")); err != nil {
		t.Errorf("an absent directory: %v, want no bytes", err)
	}
}
