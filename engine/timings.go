package engine

import (
	"time"

	"commitlab/engine/internal/waits"
)

// A Timing sums up one kind of event since [Open]. An event counts when it ends. Concurrent events
// each count in full, so Total can grow faster than the clock. In JSON, durations are nanoseconds.
type Timing struct {
	Count   int64         `json:"count"`
	Total   time.Duration `json:"totalNs"`
	Longest time.Duration `json:"longestNs"`
}

// PutWaits says why puts have waited, including those that then failed. A batch counts as one put,
// and so does the append of a delayed message that is due. One put can wait several times, but its
// waits do not overlap. Time in the kernel, such as a page fault of the append, is not included.
type PutWaits struct {
	// FlushBacklog and DispatchBacklog are waits because too much of the log was unflushed or
	// undispatched. Checkpoint is the wait for a slow sync of the queues or the checkpoint, and
	// Retention that for the deletion of old files. If the cause changes among these four during a
	// wait, the whole wait counts for the last one.
	FlushBacklog    Timing `json:"flushBacklog"`
	DispatchBacklog Timing `json:"dispatchBacklog"`
	Checkpoint      Timing `json:"checkpoint"`
	Retention       Timing `json:"retention"`

	// Lock is the wait for other appends. A put first spins briefly, which is not counted.
	Lock Timing `json:"lock"`

	// A put holds the lock during these three waits, so other puts meanwhile wait for Lock.
	NextFile   Timing `json:"nextFile"`   // for the creation of the next commit log file
	DiskBlocks Timing `json:"diskBlocks"` // for the allocation of space in the current file
	Buffer     Timing `json:"buffer"`     // for a free transient buffer, with SyncPwrite

	// Flush is the wait after the append until the message is on disk, with FlushSync.
	Flush Timing `json:"flush"`
}

func putWaits(c *waits.Counters) PutWaits {
	return PutWaits{
		FlushBacklog:    Timing(c[waits.FlushBacklog].Timing()),
		DispatchBacklog: Timing(c[waits.DispatchBacklog].Timing()),
		Checkpoint:      Timing(c[waits.Checkpoint].Timing()),
		Retention:       Timing(c[waits.Retention].Timing()),
		Lock:            Timing(c[waits.Lock].Timing()),
		NextFile:        Timing(c[waits.NextFile].Timing()),
		DiskBlocks:      Timing(c[waits.DiskBlocks].Timing()),
		Buffer:          Timing(c[waits.Buffer].Timing()),
		Flush:           Timing(c[waits.Flush].Timing()),
	}
}
