// Package consumequeue implements consume queues. A consume queue is an array of fixed-size
// entries, one for each message of a topic and queue id, that point into the commit log. Queues are
// derived data: every entry whose record is still in the log can be rebuilt from it.
//
// # Entry format
//
// All integers are big-endian and signed. The entry for queue offset n is at byte n*20 of the
// queue.
//
//	offset  width  field
//	     0      8  physical offset   where the record starts in the commit log
//	     8      4  size              size of the record in bytes
//	    12      8  tags code         hash of the tags, delivery time of a delayed message,
//	                                 or address of an extension entry
//
// If the first message of a queue is not at the start of its file, the file begins with pre-fill
// entries (physical offset 0, size 0x7FFFFFFF, tags code 0). They are placeholders that keep each
// real entry at the position of its queue offset.
//
// # Files
//
//	consumequeue/<topic>/<queue id>/<20 digits: byte offset of the file in the queue>
//
//	      first file                        last file
//	  ├───────────────────────┤ … ├──────────────────────────────┤
//	  │ pre-fill or expired │ live entries    │      zeros       │
//	                        ▲                 ▲
//	                       Min               Max, where Put appends
//
// Min and Max are queue offsets, and Min ≤ Max. MaxPhysical is the log offset after the record of
// the last entry. All of the queue's records below that offset have been dispatched.
//
// # Extension files
//
// If [Options].ExtRoot is set, each queue also has extension files, and the tags code field of an
// entry holds an address in them:
//
//	entry: offset, size, address ─► extension entry: tags code, store time, filter bitmap
//
// The extension only saves readers from reading the record, so losing any part of it is harmless
// and its errors do not fail a Put. It is opened on first use. It is truncated, trimmed and deleted
// together with its queue.
//
// # Writing
//
// Put writes an entry only at the position of its queue offset. If that position is already in use,
// Put compares the two entries and returns a [ConflictError] if they differ. An offset beyond Max
// is a [GapError]. Put stores the bytes before it advances MaxPhysical and Max, so a failed Put can
// be retried. PutRun does the same for several entries at once, and Put is a run of one.
//
// # Mapped and buffered queues
//
// At most [Options].MaxMapped queues are mapped: they keep their files open, and Put stores into
// the mapping. The others are buffered and hold no descriptor and no mapping:
//
//	Put ─► buffer ─ pwrite ─► page cache ─ sync (one syncfs for very many) ─► disk
//	         │                    │ pread
//	         ▼                    ▼
//	  tailing readers       other readers
//
// The [Flusher] writes a buffer when it has filled a page, and all buffers when it syncs all
// queues. It also creates the directories and files. A crash loses the buffers, and recovery
// dispatches their records again, as it does for unsynced entries after a power failure. Rare
// operations, such as truncation, first write the buffer and then map the files for a moment.
//
// A mapped queue that is idle becomes buffered, and a buffered queue in use takes the free place.
//
// # Opening
//
// A store may have thousands of queues, most of them idle, so [LoadTable] makes few system calls
// for each. It lists the queue's files and reads, with pread, only those that may not be durable.
// It caches the first and last entry, which are enough for startup, shutdown and expiry. Files are
// opened and mapped on first use:
//
//	LoadTable ─► Sum, CorrectMin, MakeWritable ─► …
//	    ├──► Sync, Sum, Close    opens no file
//	    ├──► Read, Entries, Put  a mapped queue opens the file
//	    └──► truncation          opens all files of the queue
//
// Searches read single pages with pread, and so does the search for the end after a clean shutdown.
//
// LoadTable detects invalid names, sizes and entries. A later change to a file, or running out of
// descriptors or mappings, makes the first use fail. That failure changes nothing, and the call may
// be retried.
//
// # Crash recovery
//
// LoadTable finds the end of a queue from its entries alone: the queue ends at the first entry that
// is zero, partly written or not in log order. The rest of the file is zeroed before the next Put
// or full Sync.
//
// Two kinds of corruption cannot be detected this way. Entries that point past the end of the log
// are removed by TruncateToLogEnd. A partly written tags code shows only in a comparison with the
// log, from the last sync of the queues on. The store's recovery first compares two sums; see
// [Table.LoadedTailSum]. If they differ, it dispatches those records again. Put accepts the entries
// that are right and reports the others, which the caller fixes with Replace or TruncateAt.
//
// # Concurrency
//
// Read, Entries, SearchByTime, Min, Max and MaxPhysical may be called from any goroutine.
// Concurrently with them, a queue allows one writer (Put, SkipTo, Reset), one caller of Sync, and
// one cleaner (CorrectMin, DeleteBefore, Reap). TruncateToLogEnd and TruncateAt are for recovery
// and must not run concurrently with readers.
//
// The bytes of an [Entries] value stay mapped until it is released. A deleted file is unlinked and
// removed from the queue at once, and is unmapped when its last reader releases it.
//
// # Deliberate differences from RocketMQ
//
//   - Whether an entry already exists is decided by comparing it with the entry at its position.
//     RocketMQ compares with the largest physical offset instead, which pre-fill entries can make
//     wrong.
//   - An entry is never appended at a position other than that of its queue offset.
//   - Truncated entries are erased durably, and all-zero entries are never treated as valid.
//   - Min equals Max in a queue whose records have all expired.
//   - A deleted file that a reader still holds does not block the deletion of newer files.
//   - Looking up an unknown topic or queue does not create it.
package consumequeue
