// Package commitlog implements the append-only log of message records on a list of mapped files.
// It assigns physical and queue offsets, rolls over to a new file when one is full, and syncs
// records to disk, periodically or by group commit.
//
//	Append ─ lock ─► room for the record? ── no ─► blank record, preallocated next file
//	                     │ yes
//	                     ▼
//	         assign queue offset and store time, encode into the mapping
//	         (or a transient buffer), publish the position ─ unlock
//
//	Commit    transient buffers ─► page cache (only with SyncPwrite)
//	Flush     page cache ─► disk, periodically or once for a group of waiting appends
//
// write_path.go decides where an append writes. The files named prefault_* prepare the pages that it
// will write, and preallocate.go creates the next file. Package coldread loads uncached records for
// readers, and package logscan finds the valid records after a restart.
//
// # Watermarks
//
//	MinOffset ≤ Flushed ≤ Committed ≤ Appended
//
// All four are byte offsets in the log, and never decrease while the log is open. Without transient
// buffers, Committed equals Appended.
//
// # Concurrency
//
// Append, ReadRecord, Flush and Snapshot are safe for concurrent use. One lock serializes appends,
// and commits and syncs each have their own. Reads take none.
//
// # Errors
//
// After a failed sync the log rejects all appends until it is reopened, because the kernel may have
// discarded the dirty pages and a later successful sync would not cover them. A full disk is not
// permanent: the next append tries again.
package commitlog
