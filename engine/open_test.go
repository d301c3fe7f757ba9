package engine

import (
	"errors"
	"log/slog"
	"math/bits"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

func openAndClose(dir string) error {
	s, err := Open(dir, Options{
		CommitLogFileBytes: 16 << 10,
		DisableIndex:       true,
		Logger:             slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	return s.Close()
}

func TestOpenAndRepair_RejectAnEmptyPath(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	dirtest.Unchanged(t, dir, func() {
		if err := openAndClose(""); !errors.Is(err, ErrInvalidArgument) {
			t.Errorf("Open: got %v, want ErrInvalidArgument", err)
		}
		if _, err := Repair(t.Context(), "", Options{}); !errors.Is(err, ErrInvalidArgument) {
			t.Errorf("Repair: got %v, want ErrInvalidArgument", err)
		}
	})
}

// Run this test with GOARCH=386 to see the refusal.
func TestOpen_NeedsA64BitBuild(t *testing.T) {
	var want error
	if bits.UintSize < 64 {
		want = errors.ErrUnsupported
	}
	if err := openAndClose(t.TempDir()); !errors.Is(err, want) {
		t.Errorf("with %d bits: got %v, want %v", bits.UintSize, err, want)
	}
}

func TestOpen_CreatesADirectoryThatOthersCannotAccess(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	dir := filepath.Join(t.TempDir(), "parent", "store")
	wantModeOfOthers := func(want os.FileMode) {
		t.Helper()
		if err := openAndClose(dir); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(dir)
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode()&0o007 != want {
			t.Errorf("got mode %v, want %o for others", info.Mode(), want)
		}
	}
	wantModeOfOthers(0)
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	wantModeOfOthers(0o005) // an existing directory keeps its mode
}
