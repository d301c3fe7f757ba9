// Package mmap maps files into memory and converts I/O failures on mapped pages (SIGBUS) into
// errors. It is the only package of the engine that imports unsafe.
//
// A [Mapper] creates a [Region] from an open file that already has its full length. The mapping and
// the file descriptor share the page cache, so each sees the other's writes immediately:
//
//	Bytes()  ── load, store ──►  pages of the mapping ─┐
//	WriteAt, ReadAt ── pwrite, pread ──────────────────┤ page cache
//	                                                   ▼
//	                              Sync (msync), SyncData (fdatasync) ──► storage
//
// Advise, Populate and Lock are optimizations. They can fail for reasons that do not affect
// correctness, such as an old kernel or a low resource limit. Their errors wrap the errno, so the
// caller can log the failure once and continue.
//
// # Invariants
//
// Every range is checked against the length of the mapping before any system call. An invalid range
// returns [ErrRange] and never causes a fault. Only the first successful Unmap returns nil.
//
// # Concurrency
//
// The methods of a Region are safe for concurrent use. Unmap waits for calls in progress and makes
// later calls fail. It does not protect slices returned by Bytes: the caller of Unmap must make
// sure, for example by counting references, that those slices are no longer in use.
//
// # Faults
//
// Accessing a page that storage cannot provide raises SIGBUS. This happens for a file that another
// process truncated, for an unreadable block, and on a full disk. There, a write needs blocks for
// the whole folio (a group of cached pages), and on Btrfs it needs new ones. Allocate the file's
// blocks before mapping it to keep such faults rare, and wrap accesses in [Guard] or [Recover],
// which convert the fault into a [FaultError].
//
// The race detector does not monitor mapped memory. Package mmaptest provides a Mapper on the Go
// heap for tests that need it.
package mmap
