package storedir

// Positions records the progress of each part of the store as commit log offsets. Unlike the
// checkpoint's timestamps, offsets are exact and do not depend on the clock. The zero value means
// that nothing is known.
type Positions struct {
	// Known reports that this engine saved the other fields and that RocketMQ has not updated the
	// checkpoint since.
	Known bool
	// LogDurable is the offset up to which the commit log is durable.
	LogDurable int64
	// QueuesDurable is the offset below which the queue entries of all records are durable.
	// QueuesSum is a digest of the queues at that offset, used to detect missing queues or entries.
	QueuesDurable int64
	QueuesSum     uint64
	// Indexed is the offset below which the keys of all records have been added to the index.
	// IndexEnd is the offset of the last such record with a key, or -1 if there is none. The index
	// items may not be durable, but they are all present if the index still reaches IndexEnd.
	Indexed  int64
	IndexEnd int64
	// DelaysSaved is the offset below which all deliveries of delayed messages are reflected in the
	// saved DelayOffsets. It does not apply if those offsets add up to less than DelaysSum, which
	// means that the file is an older version.
	DelaysSaved int64
	DelaysSum   int64
}
