package mmap

// Prefetch asks the CPU to load the cache lines of b because they will be read soon. It is only a
// hint: it never faults, even on unmapped pages, never blocks, and does not count as an access in
// the Go memory model. It does nothing on architectures other than amd64.
//
//go:noescape
func Prefetch(b []byte)

// PrefetchWrite asks the CPU to load the cache lines of b because they will be written soon. This
// speeds up an append that ends with an atomic store, which must wait for all earlier writes.
//
//go:noescape
func PrefetchWrite(b []byte)
