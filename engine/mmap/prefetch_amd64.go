package mmap

// Prefetch asks the CPU to load the cache lines of b because they will be read soon. It is only a
// hint: it never faults, even on unmapped pages, never blocks, and does not count as an access in
// the Go memory model. It does nothing on architectures other than amd64.
//
//go:noescape
func Prefetch(b []byte)

// PrefetchWrite is like Prefetch, for cache lines that will be written. It helps sequential writes
// that each end in an atomic store, because that store must wait for the preceding cache lines.
//
//go:noescape
func PrefetchWrite(b []byte)
