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
	// Indexed is the log offset below which the keys of all records have been added to the index.
	// IndexEnd is the log offset of the last of those records that has a key, or -1. The index is
	// not necessarily synced, so recovery trusts Indexed only if the index on disk still ends at
	// IndexEnd.
	Indexed  int64
	IndexEnd int64
	// IndexFilesSum is a digest of the list of index files that begin below Indexed, or 0. If it
	// does not match the files on disk, recovery searches the log for the keys of a missing file.
	IndexFilesSum uint32
	// DelaysSaved is the log offset below which all deliveries of delayed messages are reflected in
	// config/delayOffset.json. DelaysSum is the sum of the queue offsets in that file. If the file
	// on disk has a smaller sum, it is an older version and DelaysSaved does not apply.
	DelaysSaved int64
	DelaysSum   int64
}
