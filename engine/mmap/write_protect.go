package mmap

import "golang.org/x/sys/unix"

// WriteProtect makes a part of a mapping read-only, so that a write to it faults. The crash test
// uses that to stop a writer at a chosen page. b must start at a page boundary.
func WriteProtect(b []byte) error { return unix.Mprotect(b, unix.PROT_READ) }
