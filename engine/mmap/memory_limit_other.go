//go:build !linux

package mmap

// Memory returns 0, because the memory available to the process is not known on this platform.
func Memory() (bytes int64, source string) { return 0, "unknown" }
