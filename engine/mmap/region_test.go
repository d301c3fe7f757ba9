package mmap

import (
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// newFile creates a file of size bytes, all zero, in a temporary directory.
func newFile(t testing.TB, size int64) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	return f
}

func newRegion(t testing.TB, size int64) (Region, *os.File) {
	t.Helper()
	f := newFile(t, size)
	r, err := OS.Map(f, size, ReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Unmap(); err != nil && !errors.Is(err, ErrUnmapped) {
			t.Error(err)
		}
	})
	return r, f
}

func newAnonymous(t testing.TB, size int64) Region {
	t.Helper()
	r, err := Anonymous(size)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Unmap(); err != nil && !errors.Is(err, ErrUnmapped) {
			t.Error(err)
		}
	})
	return r
}

func TestUnmap_RemovesTheMapping(t *testing.T) {
	r, f := newRegion(t, pageSize)
	if err := r.Unmap(); err != nil {
		t.Fatal(err)
	}
	if maps := mappingsOf(t, f.Name()); maps != 0 {
		t.Errorf("file is still mapped %d times", maps)
	}
}

// mappingsOf counts the mappings of a file in this process.
func mappingsOf(t *testing.T, path string) int {
	t.Helper()
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		t.Skipf("no list of mappings: %v", err)
	}
	return strings.Count(string(maps), path)
}

func TestMap_OutlivesTheDescriptor(t *testing.T) {
	r, f := newRegion(t, pageSize)
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	copy(r.Bytes(), "still here")
	if err := r.Sync(0, pageSize); err != nil {
		t.Errorf("msync needs no descriptor, got %v", err)
	}
	if err := r.SyncData(0, 1); !errors.Is(err, os.ErrClosed) {
		t.Errorf("fdatasync without descriptor: got %v, want os.ErrClosed", err)
	}
}

func TestReadAt_ReturnsEOFForATruncatedFile(t *testing.T) {
	r, f := newRegion(t, 4*pageSize)
	if err := f.Truncate(pageSize); err != nil {
		t.Fatal(err)
	}
	n, err := r.ReadAt(make([]byte, 10), 2*pageSize)
	if n != 0 || !errors.Is(err, io.EOF) {
		t.Errorf("got %d bytes and %v, want io.EOF", n, err)
	}
}

func TestAnonymous_RejectsFileOperations(t *testing.T) {
	r := newAnonymous(t, 2*pageSize)
	_, writeErr := r.WriteAt([]byte("x"), 0)
	_, readErr := r.ReadAt(make([]byte, 1), 0)
	for name, err := range map[string]error{
		"Sync": r.Sync(0, 1), "SyncData": r.SyncData(0, 1), "WriteAt": writeErr, "ReadAt": readErr,
	} {
		if !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%s: got %v, want ErrUnsupported", name, err)
		}
	}
}

// In m3db/m3#960, startup hit the limit on mappings and reported only "out of memory". This test
// exhausts the address space instead, which gives the same errno.
func TestMap_ExplainsENOMEM(t *testing.T) {
	if math.MaxInt == math.MaxInt32 {
		t.Skip("needs a length larger than the address space, which a 32-bit int cannot hold")
	}
	_, err := Anonymous(math.MaxInt64 / 2)
	if !errors.Is(err, unix.ENOMEM) || !strings.Contains(err.Error(), "vm.max_map_count") {
		t.Errorf("got %v, want ENOMEM and a hint at vm.max_map_count", err)
	}
}

func TestGather_FillsEveryRange(t *testing.T) {
	const pages = 3 * ConcurrentReads
	r, f := newRegion(t, pages*DirectAlignment)
	var reads []Read
	for page := range pages {
		r.Bytes()[page*DirectAlignment+7] = byte(page + 1)
		if page%2 == 1 {
			buffers := [][]byte{Aligned(DirectAlignment), Aligned(DirectAlignment)}
			reads = append(reads, Read{buffers, int64(page-1) * DirectAlignment})
		}
	}
	if err := r.Gather(f.Name(), reads); errors.Is(err, errors.ErrUnsupported) {
		t.Skipf("no direct I/O: %v", err)
	} else if err != nil {
		t.Fatal(err)
	}
	for _, read := range reads {
		for i, p := range read.Buffers {
			if want := byte(int(read.Off)/DirectAlignment + i + 1); p[7] != want {
				t.Errorf("buffer %d of the range at %d has the mark %d, want %d", i, read.Off, p[7], want)
			}
		}
	}
	if err := f.Truncate((pages - 1) * DirectAlignment); err != nil {
		t.Fatal(err)
	}
	if err := r.Gather(f.Name(), reads); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("with the last range truncated: got %v, want io.ErrUnexpectedEOF", err)
	}
}
