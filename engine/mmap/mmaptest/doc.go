// Package mmaptest provides a mmap.Mapper whose mappings are ordinary Go memory. Tests use it to
// detect data races on mapped files, inject I/O errors and simulate power failures.
//
// # Model
//
// A [Heap] keeps three copies of each file:
//
//	mapped data     The buffer that Region.Bytes returns, shared by all Regions of the
//	                file and monitored by the race detector.
//	page cache      The real file. Sync, SyncData and WriteAt update it, and so does
//	                unmapping the last Region of the file.
//	synced data     Exactly the bytes that a sync has covered. If Map or WriteAt is the
//	                first call on a file, this copy starts as the file's contents.
//
// [Heap.CrashClone] copies a directory as it would be after a power failure: each tracked file is
// reduced to its synced data, optionally with a random subset of its unsynced changes. A Heap
// also simulates file and directory operations, so a name becomes durable only after SyncDir.
//
// [Faults] wraps a Heap or the operating system. It records all calls in order and submits each to
// a [Rule], which can allow, fail, skip or block it.
//
// # Differences from real mappings
//
// Sync and SyncData read and persist exactly the requested range, not whole pages, so a concurrent
// write elsewhere in the same page is not a data race.
//
// Unmapping the last Region of a file fills its memory with 0xDE, so a use after Unmap shows up as
// a data race or as that byte pattern.
//
// Writes and truncations that bypass the Region become visible only when the file is mapped again.
// Accesses never fault.
//
// # Concurrency
//
// A Heap and its Regions are safe for concurrent use. They share one mutex, which does not protect
// the caller's own accesses to mapped memory and is not held while a Rule runs.
package mmaptest
