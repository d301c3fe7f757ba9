// Package recovery decides what Open does with a store directory, by plain values:
//
//	Directory ─► FindStart      the log file from which records are verified, and the log
//	                            offset from which they are dispatched again
//	scans     ─► FindEnd        the log end: a torn tail is cut, damage is refused, skipped
//	                            or truncated
//	Evidence  ─► FindDeletions  the records of topics that RocketMQ has deleted
//	records   ─► Deliveries     the delayed messages that were delivered already
//
// It reads and writes no file. Package engine gathers the values and applies the
// decisions (engine/recover.go).
//
// Terms. The durable offset is the log offset below which the store knows the log to be
// synced. A torn tail is what lies behind the last valid record and was never durable:
// a crash leaves it, and no put has returned for it. Damage is bytes below the durable offset
// that are no valid records.
package recovery
