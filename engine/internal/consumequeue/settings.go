package consumequeue

import "commitlab/engine/internal/option"

// Settings are the options of consume queues: plain data, with defaults that Resolve
// fills in.
type Settings struct {
	// ConsumeQueueFileBytes is the size of each consume queue file, rounded up
	// to whole units of 20 bytes. Default: the size of the existing files, else 6000000.
	ConsumeQueueFileBytes int64 `json:"consumeQueueFileBytes"`
	// ConsumeQueueExt "on" keeps store time, tags code and filter bit map of each message in
	// an extension beside its queue, as RocketMQ does with enableConsumeQueueExt. Its files
	// have ConsumeQueueExtFileBytes. Defaults: off; the size of the existing files, else 48 MiB.
	ConsumeQueueExt          string `json:"consumeQueueExt"`
	ConsumeQueueExtFileBytes int64  `json:"consumeQueueExtFileBytes"`
	// FlushIntervalConsumeQueueMs is the pause between flushes of files with at
	// least 2 dirty pages; all are flushed every FlushConsumeQueueThoroughIntervalMs.
	// Defaults 1000, 60000.
	FlushIntervalConsumeQueueMs         int64 `json:"flushIntervalConsumeQueueMs"`
	FlushConsumeQueueThoroughIntervalMs int64 `json:"flushConsumeQueueThoroughIntervalMs"`
}

// Resolve fills in the defaults.
func (s *Settings) Resolve(r *option.Resolver) {
	r.Size("consumeQueueFileBytes", &s.ConsumeQueueFileBytes, 300_000*EntryBytes, EntryBytes, 1<<31-EntryBytes)
	s.ConsumeQueueFileBytes = (s.ConsumeQueueFileBytes + EntryBytes - 1) / EntryBytes * EntryBytes
	option.Word(r, "consumeQueueExt", &s.ConsumeQueueExt, option.Off, option.On)
	r.Size("consumeQueueExtFileBytes", &s.ConsumeQueueExtFileBytes, 48<<20, extHeadBytes+extSpareBytes, 1<<31-1)
	r.Size("flushIntervalConsumeQueueMs", &s.FlushIntervalConsumeQueueMs, 1000, 1, 1<<40)
	r.Size("flushConsumeQueueThoroughIntervalMs", &s.FlushConsumeQueueThoroughIntervalMs, 60_000, 1, 1<<40)
}
