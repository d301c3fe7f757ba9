// Package pressure does on purpose what otherwise happens by chance while a store is
// measured: something else writes, takes memory, fills the disk.
//
//	kind           what happens beside the load                       released by
//	held-readers   records are kept by readers for longer than a      releasing them
//	               destruction waits
//	page-writer    a file of its own is written at a set rate and     the file has no name: the system,
//	               dropped, again and again                           when it is closed or the process dies
//	ballast        memory is touched, or locked                       unmapping it
//	memory-limit   the process gets a memory control group of its     going back to the old group; without
//	               own; where that cannot be, ballast                 groups as for ballast
//	dirty-limit    the loop device of the store gets a limit of       restoring its settings
//	               dirty pages of its own
//	disk-filler    blocks are reserved up to a ratio of the disk      as for page-writer
//	fsync-storm    small durable writes at a set rate                 as for page-writer
//	cpu-hog        processes that do nothing but compute              ending them; they also end by
//	                                                                  themselves when this process is gone
//
// Kinds combine: "held-readers=8,page-writer=200MB/s". Each reports afterwards what it
// really did, since a machine may not allow what was asked for.
//
// Prefault is no kind: it removes a pressure that the host of a virtual machine puts on by chance.
//
// # Invariants
//
//   - Memory and disk are only taken down to a reserve (see room.go), whatever was
//     asked for.
//   - Session.Stop releases what was taken, also when the context ends. Nothing
//     outlives a killed process for long: files have no names, processes watch their
//     parent, and the next run that creates a control group removes empty ones. The
//     exception is a dirty limit, which stays on its loop device.
//
// A Set is immutable. A Session's methods may be called from any goroutine.
package pressure
