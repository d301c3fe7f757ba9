//go:build !linux

package measure

// newThreads returns a function that always returns nil, because own time can be measured only on
// Linux.
func newThreads() func() threadSource { return func() threadSource { return nil } }
