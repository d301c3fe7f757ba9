package scenario

import "sync/atomic"

// firstError holds the first error of a scenario's background goroutines, so that the next Op can
// return it. It is safe for concurrent use.
type firstError struct{ p atomic.Pointer[error] }

func (e *firstError) set(err error) { e.p.CompareAndSwap(nil, &err) }

func (e *firstError) get() error {
	if err := e.p.Load(); err != nil {
		return *err
	}
	return nil
}
