package storedir

// Positions are durable or done places in the store, as log offsets. Other than times
// they do not depend on the clock and name a place exactly. Zero positions claim nothing.
type Positions struct {
	// Known: the other fields were saved by this store, and no other program has
	// written to the checkpoint since.
	Known bool
	// LogDurable: the log is durable up to here.
	LogDurable int64
	// QueuesDurable: every queue has the units of its records below, durably. QueuesSum
	// differs for queues that lack units, and for a table that lacks queues.
	QueuesDurable int64
	QueuesSum     uint64
	// Indexed: the keys of all records below were added to the index, the last of them
	// at IndexEnd; -1 without any. They may not be durable, but an index that still
	// reaches to IndexEnd has them all.
	Indexed  int64
	IndexEnd int64
	// DelaysSaved: the saved progress of delayed messages covers what was delivered
	// below. It is void if the offsets in it add up to less than DelaysSum.
	DelaysSaved int64
	DelaysSum   int64
}
