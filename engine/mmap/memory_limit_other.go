//go:build !linux

package mmap

// Memory returns 0, because the memory available to the process is not known on this platform.
func Memory() (bytes int64, source string) { return 0, "unknown" }

// FreeMemory returns a function that returns 0, because free memory is not known on this platform.
func FreeMemory() func() int64 { return func() int64 { return 0 } }
