// Package scenario is what can be measured: a literal registry of scenarios, and the
// named configurations they run with.
//
//	scenario          what is done
//	append            put messages; the store flushes in the background; no dispatch unless set
//	append_sync       put messages; each put returns when its message is on disk; no dispatch unless set
//	roll              put messages into 4 MiB files; the puts that open a new file are timed apart
//	dispatch          put messages and time until each can be found by queue and key
//	dispatch_rebuild  restart a store without queues and index: they are built from the log
//	recover           open a store that was closed in order; beside it a scan of its log
//	recover_killed    the same after a kill: everything from the checkpoint on is verified again
//	recover_bare      the same after a kill with only the log left: queues and index are built again
//	lookup            find one message by its unique key, any of those stored, and copy it
//	lookup_miss       the same with keys that were never stored
//	lookup_batch      lookup with 16 keys in one call
//	lookup_cold       lookup from a log that is kept out of the page cache; a 1 ms ticker beside it
//	get               read up to 32 neighbouring messages of a queue from a random offset on
//	mixed             put and dispatch messages, with a reader at the end of each queue and a lookup every 16 puts
//	destroy           fill files of 256 MiB and destroy them; each step of it is timed; readers may hold them (--pressure held-readers)
//	retention         put and dispatch into a log of four files of 64 MiB, so that files are created and destroyed all the time; lookups beside
//	retention_sync    the same with puts that return when their message is on disk
//	baseline_map      limit of lookup: a Go map from key to offset and the same copy
//	baseline_scan     limit of recover: the log read in sequence from the page cache and its CRC taken, 1 MiB at a time
//	baseline_memcpy   limit of append: body CRC and copy of an encoded record into a populated mapping
//	baseline_mmap     the same into a sparse mapping: the writer's first touch creates the pages
//	baseline_pwrite   body CRC and one pwrite of an encoded record
//	baseline_fsync    limit of append_sync: grouped pwrite and fdatasync into written blocks
//	baseline_device   limit of retention: records written past the page cache, 4 MiB at a time
//
// A baseline is the cost below which nothing of this kind can go on this machine. It
// uses files of the same size and total volume as the scenario it is compared with,
// and touches every byte once, as that does.
//
// # Bytes
//
// A closed loop can fill 10 GB in a second, and the store keeps everything. So every
// run has a byte budget (Spec.MaxBytes). When it is used up, the operation returns an
// error that wraps measure.ErrEnd, which ends the run early and in order: what was
// measured until then counts.
//
// # Files
//
// registry.go lists the scenarios, needs.go what they require of the options. One type
// serves several of them:
//
//	appender    append, append_sync; within roll, dispatch, mixed, destroy, retention
//	filled      a store full of messages: lookup…, get; atRest is one that is closed:
//	            dispatch_rebuild, recover…, baseline_scan
//	baseline    encoded records written without the engine
//
// # Concurrency
//
// A Scenario is immutable. Spec.Writers workers may call an instance's Op at the same
// time, each with its own Worker.ID below Spec.Writers. Setup, Verify and Close are
// called only while no Op runs.
package scenario
