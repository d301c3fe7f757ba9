package mmaptest

import (
	"os"
	"testing"
)

// CachedPages counts the pages among the first size bytes of a file that are in the page cache. The
// function resident is like mmap.Region.Resident.
func CachedPages(t testing.TB, resident func(off, n int64) (bool, error), size int64) (pages int64) {
	t.Helper()
	for off := int64(0); off < size; off += int64(os.Getpagesize()) {
		cached, err := resident(off, 1)
		if err != nil {
			t.Fatal(err)
		}
		if cached {
			pages++
		}
	}
	return pages
}
