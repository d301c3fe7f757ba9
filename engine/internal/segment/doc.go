// Package segment owns the mapped file: its three positions, its reference-
// counted lifetime, how its bytes come to be (allocated, populated, warmed,
// locked), and the ordered queue of equally sized files that forms a log.
//
// # Positions within a file
//
//	0            flushed        committed          wrote            size
//	├──────────────┼────────────────┼────────────────┼────────────────┤
//	│   on disk    │ in the page    │ only in the    │  zero bytes    │
//	│              │ cache          │ transient      │                │
//	│              │                │ buffer         │                │
//
// Without transient buffers a store goes straight through the mapping, and
// committed follows wrote at once. Readers see bytes below the read position,
// which is committed. All positions only grow, except in Truncate, which
// belongs to recovery and runs alone.
//
// # Life of a file
//
//	create ─► allocate ─► sync file, sync directory ─► map ─► advise ─► populate or touch ─► lock
//	   ─► appended to (tail) ─► full ─► unlock ─► read, synced
//	   ─► Destroy
//
// Of files that are allocated stepwise the blocks follow the appender; see blocks.go.
//
// A file that is there when its queue is opened is opened and mapped at once or, with
// Options.Late, by its first use: until then it is a name, a size and positions, and
// ends with its name.
//
// A file that is missing between others when the queue is opened has a place in the list;
// see missing.go.
//
// # End of a file
//
//	serving ──Destroy──► retired ──name removed, or moved to the Recycler──► unnamed
//	   └──Shutdown: the name stays─────────────────────────────────────────────┘ │
//	                                                                             │
//	   ┌──last Release──────────────────────────────────────────────────────────┤
//	   ├─► unmap ─► unmapped ─► close ─► closed                                  │
//	   ├─► recycled: mapping and descriptor go to the Recycler ─► closed         │
//	   └─► never opened ─► closed                                                │
//	                                                                             │
//	   ┌──Destroy again, after force: zeros under the readers────────────────────┘
//	   └─► revoked ─► close ─► emptied ──last Release──► unmap ─► closed   (not recycled)
//
// The caller of Destroy removes the name and replaces the pages; if that fails the state
// stays, and the next Destroy tries again. The reaper does the rest, or the goroutine
// of the last Release if there is none: an unmap or close that fails is reported, and
// the state goes on. end.go has the states, destroy.go the system calls.
//
// With Withdraw before Destroy, as the option destroy "blocking" has it, a file refuses new
// readers and keeps its name until those that it has are gone.
//
// The bytes of a View stay mapped until its Release: a file is never unmapped
// under a reader. A reader that holds on longer than the caller's patience does
// not keep the disk space: Destroy then exchanges the pages under it for zeros
// and marks its views revoked. Nor does a reader pay for the end of a file: with a
// Reaper, the last Release only hands it over, and it never waits for a system call
// that another goroutine makes on the file.
//
// A recycled file shows bytes of an earlier file where nothing was written since. See
// Recycler for what keeps them from being taken for records.
//
// # Concurrency
//
// One goroutine at a time appends to a queue (the log's append lock). Commit
// and Sync may run beside it, one goroutine each. Reads, Hold, Release and
// Snapshot are safe from any goroutine. Structural changes of a Queue take its
// mutex; readers see an immutable list through an atomic pointer.
//
// The package does not know what the bytes mean.
package segment
