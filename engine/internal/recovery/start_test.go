package recovery

import (
	"testing"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// headsOf returns 100-byte files starting at offset 1000, with the given store times for their
// first records.
func headsOf(storeMs ...int64) (heads []commitlog.Head) {
	for i, ms := range storeMs {
		base := 1000 + int64(i)*100
		heads = append(heads, commitlog.Head{Base: base, End: base + 100, StoreMs: ms})
	}
	return heads
}

// Recovery must start early enough to cover everything that may be missing, and no earlier.
func TestFindStart_CoversEverythingThatMayBeMissing(t *testing.T) {
	six := headsOf(10_000, 20_000, 30_000, 40_000, 50_000, 60_000)
	// sound is a killed store whose log, queues, index and delay progress are all durable up to the
	// middle of file 4.
	sound := Directory{
		LogFiles: six, Rule: FromDurable, QueuesComplete: true,
		HasIndex: true, LastIndexedOffset: 1470, DelayOffsetsCurrent: true,
		Checkpoint: storedir.Checkpoint{
			CommitLogMs: 53_000, ConsumeQueueMs: 48_000, IndexMs: 20_000,
			Positions: storedir.Positions{
				Known: true, LogDurable: 1450, QueuesDurable: 1480, Indexed: 1490, IndexEnd: 1420, DelaysSaved: 1500,
			},
		},
	}
	for _, c := range []struct {
		name   string
		change func(d *Directory)
		file   int
		at     int64 // dispatch
		queues int64
	}{
		{"the log was durable up to a place", func(*Directory) {}, 4, 1470, 1480},
		{"nothing is known", func(d *Directory) { d.Checkpoint.Positions = storedir.Positions{} }, 0, 1000, 1000},
		{"nothing is known of a clean store", func(d *Directory) {
			d.CleanShutdown = true
			d.Checkpoint.Positions = storedir.Positions{}
		}, 0, 1000, 1000},
		{"the queues lag", func(d *Directory) { d.Checkpoint.Positions.QueuesDurable = 1250 }, 2, 1250, 1250},
		{"queues were never durable", func(d *Directory) { d.Checkpoint.Positions.QueuesDurable = 0 }, 0, 1000, 1000},
		{"a queue is missing entries", func(d *Directory) { d.QueuesComplete = false }, 0, 1000, 1000},
		{"the index lost its end", func(d *Directory) { d.LastIndexedOffset = 1310 }, 3, 1310, 1480},
		{"the index is gone", func(d *Directory) { d.LastIndexedOffset = -1 }, 0, 1000, 1480},
		{
			"the last record of the index may lack keys",
			func(d *Directory) { d.LastIndexedOffset = 1420 },
			4, 1420, 1480,
		},
		{
			"no record had a key",
			func(d *Directory) { d.LastIndexedOffset, d.Checkpoint.Positions.IndexEnd = -1, -1 },
			4, 1480, 1480,
		},
		{"there is no index", func(d *Directory) { d.HasIndex, d.LastIndexedOffset = false, -1 }, 4, 1480, 1480},
		{"delays were saved long ago", func(d *Directory) { d.Checkpoint.Positions.DelaysSaved = 1150 }, 1, 1470, 1480},
		{"delays went back", func(d *Directory) { d.DelayOffsetsCurrent = false }, 0, 1470, 1480},
		{"everything durable up to the end", func(d *Directory) {
			d.Checkpoint.Positions = storedir.Positions{
				Known: true, LogDurable: 1600, QueuesDurable: 1600, Indexed: 1600, IndexEnd: 1590, DelaysSaved: 1600,
			}
			d.CleanShutdown, d.LastIndexedOffset, d.LastFullyIndexed = true, 1590, true
		}, 3, 1600, 1600},
		{"clean shutdown, and the index may have lost a file", func(d *Directory) {
			d.Checkpoint.Positions = storedir.Positions{
				Known: true, LogDurable: 1600, QueuesDurable: 1600, Indexed: 1600, IndexEnd: 1590, DelaysSaved: 1600,
			}
			d.CleanShutdown, d.LastIndexedOffset = true, 1590
		}, 3, 1590, 1600},
		{"positions before the first file", func(d *Directory) {
			d.Checkpoint.Positions = storedir.Positions{
				Known: true, LogDurable: 500, QueuesDurable: 500, Indexed: 500, IndexEnd: 490, DelaysSaved: 500,
			}
			d.LastIndexedOffset = 490
		}, 0, 1000, 1000},
		{"all files, on demand", func(d *Directory) { d.Rule = FromFirstFile }, 0, 1000, 1000},
	} {
		d := sound
		c.change(&d)
		got := FindStart(d)
		if got.FileIndex != c.file || got.DispatchFrom != c.at || got.QueuesFrom != c.queues || got.Reason == "" {
			t.Errorf("%s: starts at file %d, dispatches from %d, queues from %d (%s); want %d, %d, %d",
				c.name, got.FileIndex, got.DispatchFrom, got.QueuesFrom, got.Reason, c.file, c.at, c.queues)
		}
		if from := max(d.LogFiles[got.FileIndex].Base, got.VerifyFrom); got.DispatchFrom < from {
			t.Errorf("%s: dispatches from %d what is verified only from %d", c.name, got.DispatchFrom, from)
		}
	}
	if got := FindStart(Directory{Rule: FromDurable}); got.FileIndex != 0 || got.DispatchFrom != 0 {
		t.Errorf("without a log: %+v", got)
	}
}
