// Package audit verifies a store directory that is not open, and changes nothing: no lock
// is taken, files are opened for reading only, nothing is mapped.
//
//	commit log ──► every record: lengths, place, checksums
//	   │ record                                     │ what can be decoded
//	   ├─► consume queue: the unit at its queue offset must be that of the record
//	   └─► index: the next items must be its keys
//	consume queues ─► every unit of no record: expired, pre-fill, or a fault
//	index files    ─► header, slots, links; items of no record
//	root           ─► lock, abort marker, checkpoint, progress of delayed messages
//
// Sizes come from the files, so that a store of any configuration can be read.
// That of an index file leaves its slots and items open: see [Options].
//
// # Memory
//
// Everything is read in one direction, in pieces. What stays in memory is one bit
// for each unit, one file of the index, and the record at hand. This works because
// items are in the index in the order of the log; items that are not are faults.
//
// # What counts as a fault
//
// A [Fault] is something that a cleanly closed store never has, with its file and position. What
// is unusual but valid is a note; so are the topics that RocketMQ has deleted, which are inferred as
// Open infers them. Each fault has a [Severity], and the report has the highest one.
//
// # Agreement with Open
//
// For an Open with the file sizes of the store and onCorruption=reject:
//
//  1. The report is not [Fatal] if and only if Open with recoverFrom=first succeeds and keeps every
//     durable record. With the default recoverFrom, Open does not read old files and so does not
//     notice corruption in them.
//  2. If the report is clean or [Recoverable], Open also succeeds with the default recoverFrom, and
//     after Close the report is clean.
//
// That leaves [Rebuildable]: the log is intact, but a queue or the index is wrong in a part that
// Open may trust. A record that fails only its record CRC counts as lost, although Open checks that
// CRC only with appendCRC=on. Neither can detect a change that no checksum covers, or distinguish
// lost first files of the log from expired ones. After a crash of RocketMQ only the time in the
// checkpoint shows what was durable, so a torn record is rated fatal if the clock was set back.
//
// The rules for the end of the log and for deleted topics are those of package recovery. Records,
// queues and index are read and compared by separate code.
//
// A feature for which Open rejects the directory is a fault too, and its files are skipped; see
// [State]. Symbolic links are followed.
//
// Damage is reported once, where it is. A record whose body is damaged but whose
// lengths are not still counts for its unit and its items.
//
// # Limits
//
// Filter bit maps in the extension of a queue are not verified.
//
// # Concurrency
//
// Functions share nothing. On a store that is open and being written the ends of
// the parts move while they are read, so faults are reported where there are none.
package audit
