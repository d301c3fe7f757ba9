package scenario

import (
	"fmt"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
)

// BenchmarkOpen measures the elapsed time of Open with 50 cached log files of 64 KiB, with few and
// with many queues. The store was either shut down cleanly or killed before any new message was
// put.
func BenchmarkOpen(b *testing.B) {
	o := small(Options{CommitLogFileBytes: 64 << 10, ConsumeQueueFileBytes: 100 * consumequeue.EntryBytes})
	for _, queues := range []int{10, 5000} {
		closed, killed := manyQueues(b, b.TempDir(), queues, o)
		for _, c := range []struct {
			way, dir string
			prepare  func() error
		}{
			{"closed", closed, func() error { return nil }},
			{"killed", killed, storedir.Layout(killed).AbortMarker().Set},
		} {
			b.Run(fmt.Sprintf("queues=%d/way=%s", queues, c.way), func(b *testing.B) {
				for b.Loop() {
					b.StopTimer()
					if err := c.prepare(); err != nil {
						b.Fatal(err)
					}
					b.StartTimer()
					s, err := Open(c.dir, o)
					if err != nil {
						b.Fatal(err)
					}
					b.StopTimer()
					if err := s.Close(); err != nil {
						b.Fatal(err)
					}
					b.StartTimer()
				}
			})
		}
	}
}
