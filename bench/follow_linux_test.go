package bench

import (
	"testing"

	"commitlab/bench/benchtest"
	"commitlab/engine"
)

// BenchmarkFollowAfterReboot measures reading all messages of a store that has just been opened, and
// of which nothing was in the page cache.
func BenchmarkFollowAfterReboot(b *testing.B) {
	eachConfig(b, func(b *testing.B, options engine.Options) {
		store := newStore(b, options)
		store.fill()
		b.SetBytes(int64(len(keys)) * benchtest.BodyBytes)
		timer := benchtest.NewTimer(b)
		for b.Loop() {
			b.StopTimer()
			benchtest.Check(b, store.Close())
			benchtest.Check(b, benchtest.EvictFiles(store.dir))
			store.open()
			b.StartTimer()

			timer.Start()
			for m, err := range store.Follow(b.Context(), topic, queueID, 0) {
				benchtest.Check(b, err)
				if m.QueueOffset == int64(len(keys)-1) {
					break
				}
			}
			timer.Stop()
		}
		timer.Report()
	})
}
