// Package index implements the key index, a sequence of hash table files that map the hash of
// "topic#key" to commit log offsets. The file format is that of Apache RocketMQ 4 and 5.
//
// # File format
//
//	0        8       16            24           32     36     40
//	├────────┼────────┼─────────────┼────────────┼──────┼──────┼─ Slots × 4 ─┬─ Items × 20 ────┐
//	│ begin  │  end   │    begin    │    end     │ used │count │ newest item │ item 0 (unused) │
//	│  time  │  time  │  physical   │  physical  │slots │      │ of the slot │ item 1 …        │
//	└────────┴────────┴─────────────┴────────────┴──────┴──────┴─────────────┴─────────────────┘
//
//	item   0       4                12        16         20
//	       ├───────┼─────────────────┼─────────┼──────────┤
//	       │ hash  │ physical offset │ seconds │ previous │
//	       └───────┴─────────────────┴─────────┴──────────┘
//
// All integers are big-endian and signed. An item represents one key of one record. The header's
// begin and end times are the store times of the first and last item, in Unix milliseconds. Each
// item stores its time as whole seconds since the begin time.
//
// The items of one slot (the hash modulo Slots) form a linked chain, newest first, that ends at
// item number 0. The count field is the number of the next item, so it is 0 or 1 in an empty file
// and Items in a full one. A file is named after the local time of its creation, as
// yyyyMMddHHmmssSSS.
//
// # Adding and searching
//
// Add appends items to the newest file and creates a new file when that one is full. Step syncs
// full files in the background and advances DurableMs. The slots of the newest file are kept in
// memory until it is full or Sync is called. Search follows the key's chain in each file, from the
// newest file to the oldest.
//
// Search returns candidates, not exact matches. Different keys can have the same hash, so the
// caller must compare the topic and key with the record. Item times are approximate, so a search
// may return records outside the requested time range. It never omits a record inside the range,
// even if the clock was set back while the file was written.
//
// # Invariants
//
//   - An item is written before count includes it, and count is updated before a slot points at the
//     item. A crash in between leaves an unreachable item, never a chain that leads into another
//     slot's items.
//   - An item's previous link is less than its own number, so every chain ends. A search stops at a
//     link that breaks this rule, and reports it as a [Fault].
//   - Log offsets never decrease from one item to the next, even across files.
//   - File names always increase, even if the clock goes backward.
//
// # Corruption
//
// The format has no checksums, so a search relies on the invariants. Each item that it visits must
// hash to the slot of its chain, and the offsets of a key must decrease. An item that would end the
// search early is compared with its neighbors in the file. An empty slot amid zeros is checked
// against the header's number of used slots, once for each file.
//
// # Crash recovery
//
// Slots and links can be recomputed from the items, so Recover does not discard the unfinished
// file. It keeps the items before the first one that a power failure may have corrupted, rebuilds
// the links, and erases the rest. The caller then adds the log's records again, starting with the
// one at EndPhysical. Full files up to the checkpoint's index timestamp (DurableMs) are durable and
// are not scanned.
//
// # Concurrency
//
// Only one goroutine at a time, the writer, may call Add. Any goroutine may call HashKeys
// on a Record that it owns. Search, Snapshot, BeginPhysical, EndPhysical, EndMs and DurableMs are
// safe for concurrent use. One goroutine may call DeleteBefore and one may call Step, concurrently
// with all of these. Truncate, Sync and Close require that the writer and Step have stopped.
package index
