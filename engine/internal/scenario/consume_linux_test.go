package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	. "commitlab/engine"
)

// The positions need more space than a spare file has.
func TestConsumers_WorkOnAFullDiskAndReportTheUnsavedPositions(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	disk := mountMemory(t, "8m,nr_inodes=200")
	s := openStore(t, filepath.Join(disk, "store"), small(Options{}))
	putMany(t, s, "t", 5)

	const count = 3000
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	full := make(chan struct{})
	var started, running sync.WaitGroup
	started.Add(count)
	for i := range count {
		running.Go(func() {
			err := s.Consume(ctx, Consumer{Name: fmt.Sprint(i), Topic: "t"}, func(m *StoredMessage) error {
				if m.QueueOffset == 0 {
					started.Done()
					<-full
				}
				return nil
			})
			if !errors.Is(err, context.Canceled) || !errors.Is(err, ErrDiskFull) {
				t.Errorf("got %v", err)
			}
		})
	}
	started.Wait()
	exhaust(t, disk)
	close(full)
	eventually(t, "the consumers have caught up, and the failure is listed", func() bool {
		lags := slices.ContainsFunc(s.Consumers(), func(c ConsumerStatus) bool { return c.Lag > 0 })
		return !lags && s.Snapshot().Failures["positions"] != ""
	})
	stop()
	running.Wait()

	files, err := filepath.Glob(filepath.Join(disk, "[0-9f]*")) // those of exhaust
	noErrors(t, err)
	for _, path := range files {
		noErrors(t, os.Remove(path))
	}
	eventually(t, "the failure has ended", func() bool { return s.Snapshot().Failures["positions"] == "" })
	for _, p := range savedPositions(t, s) {
		if p.Next != 5 {
			t.Fatalf("saved %+v", p)
		}
	}
}
