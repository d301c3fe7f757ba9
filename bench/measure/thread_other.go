//go:build !linux

package measure

// newThreads returns a function that always returns nil, because per-thread kernel counters are
// read only on Linux.
func newThreads() func() threadSource { return func() threadSource { return nil } }
