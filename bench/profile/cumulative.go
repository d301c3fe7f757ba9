package profile

import (
	"bytes"
	"io"
	"runtime"
	"runtime/pprof"

	"github.com/google/pprof/profile"
)

// While profiling, the runtime records every mutex contention, but on average only one blocking
// event per 10 µs spent blocked. This keeps the overhead of short waits low.
const (
	mutexFraction = 1
	blockRateNs   = 10_000
)

// SampleAllocations turns on the allocation sampling that heap profiles need, if the program has
// turned it off. Programs turn it off to keep their memory use constant, because the runtime's
// table of sampled stacks can grow for hours.
func SampleAllocations() {
	if runtime.MemProfileRate == 0 {
		runtime.MemProfileRate = 512 << 10 // the runtime's default
	}
}

func beginHeap(out io.Writer, w *window) (func() error, error) {
	SampleAllocations()
	// A heap profile reflects the last completed garbage collection, so run one now.
	runtime.GC()
	return w.beginDifference(out, "heap", func() {}, runtime.GC)
}

func beginMutex(out io.Writer, w *window) (func() error, error) {
	before := runtime.SetMutexProfileFraction(mutexFraction)
	return w.beginDifference(out, "mutex", func() { runtime.SetMutexProfileFraction(before) }, func() {})
}

func beginBlock(out io.Writer, w *window) (func() error, error) {
	runtime.SetBlockProfileRate(blockRateNs)
	return w.beginDifference(out, "block", func() { runtime.SetBlockProfileRate(0) }, func() {})
}

// beginDifference takes a snapshot of the named runtime profile. It returns a function that takes a
// second snapshot and writes the difference to out. The restore callback runs when profiling ends
// or fails to start. The settle callback runs just before the second snapshot.
func (w *window) beginDifference(out io.Writer, name string, restore, settle func()) (func() error, error) {
	first, err := snapshot(name)
	if err != nil {
		restore()
		return nil, err
	}
	return func() error {
		restore()
		settle()
		second, err := snapshot(name)
		if err != nil {
			return err
		}
		first.Scale(-1)
		difference, err := profile.Merge([]*profile.Profile{first, second})
		if err != nil {
			return err
		}
		return w.write(out, difference)
	}, nil
}

func snapshot(name string) (*profile.Profile, error) {
	var raw bytes.Buffer
	if err := pprof.Lookup(name).WriteTo(&raw, 0); err != nil {
		return nil, err
	}
	return profile.Parse(&raw)
}
