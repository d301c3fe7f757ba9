// Package segment manages a memory-mapped file from its creation to its deletion. A [File] is one
// such file, with a reference count. A [List] is a sequence of equally sized files, such as the commit
// log or a consume queue. The package does not interpret the contents of the files, and leaves it to
// their owners when to create, prefault and sync them.
//
// # Positions within a file
//
//	0          flushedPos         writePos           size
//	├──────────────┼──────────────────┼────────────────┤
//	│   on disk    │    page cache    │   unwritten    │
//
// A writer fills the bytes at the write position, through the mapping or with pwrite, and then
// publishes them. Readers see the data before that position. Positions never decrease, except during
// recovery.
//
// # Creating and opening files
//
//	create ─► allocate ─► sync file and directory ─► map ─► advise ─► append ─► full ─► Destroy
//
// Existing files are mapped when their list is opened or, with Options.LazyOpen, on first use. A
// file that is missing from the middle of a list is represented by a placeholder that reads as
// zeros.
//
// # Deleting files
//
//	serving ──Destroy──► unlinkPending ──deleted───────────────────────► unnamed
//	   └──Shutdown: the file stays on disk─────────────────────────────────────┘ │
//	                                                                             │
//	   ┌──last Release───────────────────────────────────────────────────────────┘
//	   ├─► unmap ─► unmapped ─► close ─► closed
//	   └─► never opened ─► closed
//
// The caller of Destroy deletes the file. If that fails, the state is unchanged and the next Destroy
// tries again. The [Reaper] unmaps and closes the file; without one, the goroutine that calls the
// last Release does. Failures of those two calls are reported but not retried.
// Options.FreeInDestroy leaves fewer files to the Reaper.
//
// A file is never unmapped while a reader holds a [View] of it. With a Reaper, Release never waits
// for a system call.
//
// # Concurrency
//
// Only one goroutine at a time, the appender, may append to a file. One Sync may run concurrently with
// it. Reading and releasing views is safe from any goroutine. Changes to a List take its mutex, and
// readers load an immutable slice through an atomic pointer.
package segment
