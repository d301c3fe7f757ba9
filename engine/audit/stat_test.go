package audit_test

import (
	"maps"
	"math"
	"os"
	"testing"

	"commitlab/engine/audit"
	"commitlab/engine/internal/storedir"
)

func TestReadStat_DeletedQueueHasNoLag(t *testing.T) {
	dir := written(t)
	layout := storedir.Layout(dir)
	// Without the queue files, every record is undispatched.
	if err := os.RemoveAll(layout.ConsumeQueueDir()); err != nil {
		t.Fatal(err)
	}
	deleted := storedir.DeletedTopics{}
	deleted.DeleteQueue("topic", 1, math.MaxInt64)
	if err := layout.SaveDeletedTopics(deleted); err != nil {
		t.Fatal(err)
	}

	stat, err := audit.ReadStat(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	got := make(map[int32]int64)
	for _, q := range stat.Queues {
		got[q.QueueID] = q.Lag
	}
	if want := map[int32]int64{0: 100, 2: 100}; !maps.Equal(got, want) {
		t.Errorf("lag by queue id: got %v, want %v", got, want)
	}
}
