package fsutil

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil/dirtest"
)

// A deleted file can still be opened through /proc, even in the middle of a truncation.
func TestTruncateUnshared_ToleratesConcurrentOpens(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	dir := t.TempDir()
	dirtest.SkipWithoutLeases(t, dir)
	f, err := os.CreateTemp(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	const initialSize = 1 << 30
	if err := errors.Join(os.Remove(f.Name()), TruncateUnshared(f, initialSize)); err != nil {
		t.Fatal(err)
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, unix.SIGIO)
	defer signal.Stop(signals)

	path := fmt.Sprint("/proc/self/fd/", f.Fd())
	var done atomic.Bool
	var truncating sync.WaitGroup
	defer truncating.Wait()
	defer done.Store(true)
	truncating.Go(func() {
		for size := int64(initialSize); !done.Load(); size-- {
			_ = TruncateUnshared(f, size) // fails while the file is open
		}
	})
	for range 10_000 {
		reader, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		before, beforeErr := reader.Stat()
		after, afterErr := reader.Stat()
		if err := errors.Join(beforeErr, afterErr, reader.Close()); err != nil {
			t.Fatal(err)
		}
		if after.Size() != before.Size() {
			t.Fatalf("an open file shrank from %d to %d bytes", before.Size(), after.Size())
		}
	}
	if len(signals) > 0 {
		t.Error("the process received SIGIO")
	}
}
