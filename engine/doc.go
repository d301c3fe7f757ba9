// Package engine is a message store in the design of the local file store of
// Apache RocketMQ, compatible with it on disk in both directions, and built so
// that every choice in it can be changed and measured.
//
// # From Put to Destroy
//
// Follow a message through the files in this order. On the right is the watermark (see
// below) that the step moves.
//
//	put.go                  validate and plan (package message); a delayed message goes to the
//	                        schedule topic first; watch.go refuses puts on a full disk
//	commitlog/append.go     one lock: room, queue offset, store time; encode straight into the
//	                        mapping or a transient buffer; publish the position       Appended
//	                        tail full: blank record, next file from segment/prealloc.go
//	segment/window.go       pages just ahead of the writer are populated by another thread,
//	                        and by a second one when the writer comes near
//	commitlog/commit.go     with transient buffers (syncPath pwrite): → page cache    Committed
//	commitlog/flush.go      page cache → disk, every interval, or with one sync for all
//	                        puts that wait (commitlog/group.go)                       Flushed
//	dispatch.go             looks at the end of the log every 0.05 to 1 ms, never woken by a put;
//	                        batch.go decodes the next records for it and prefetches
//	consumequeue/put.go     the unit; then index/add.go: the keys; then readers that wait
//	                        (wait.go). What fails is set aside (aside.go)             Dispatched
//	consumequeue/flusher.go consume queues → disk; index/sync.go: full index files → disk
//	checkpoint.go           notes how far log, queues and index are durable
//	get.go query.go         a unit or an index candidate → its place in the log
//	at.go commitlog/read.go the record there, verified; far behind the end by option
//	                        coldRead: page fault, copy or populate (commitlog/cold.go)
//	result.go               the file references of a result, released exactly once
//	bytime.go wait.go       search by store time; wait for what comes
//	delay.go schedule/      delay queues → due → put again
//	clean.go                deletes files: of the log as cleanplan.go decides, then of index and
//	                        queues what points to them
//	commitlog/retire.go     off the log, oldest first; readers may hold on            Min
//	segment/destroy.go      Destroy removes the name and refuses new views; the rest waits for the
//	                        last Release, or puts zeros under the readers by force; function
//	                        next in end.go has the order of the steps
//	segment/reaper.go       unmap and close; or recycler.go: the file is used again
//
// topic.go takes down the queues of one topic in the same way. offline.go and repair.go change a
// store that is not open.
//
// # Where to look
//
//	a full disk refuses puts             watch.go judge decides, put.go checks
//	files stay for delayed messages      clean.go noteKept, by option keepDelayed
//	queues far behind refuse puts        watch.go lagWatch, by option maxDispatchLag
//	readers see only what is confirmed   dispatch.go Confirm and limit, by option Replicated
//	a disk without blocks fails a put    commitlog/append.go unbacked, by segment/file.go Backed;
//	                                     errors.go classify
//	a torn tail is cut                   recovery/end.go FindEnd decides, commitlog/recover.go
//	                                     Settle cuts
//	a group of puts is synced            commitlog/group.go sync, called by flush.go Step
//	the next file is preallocated        segment/prealloc.go Step, by prepare.go Next; taken by
//	                                     commitlog/append.go roll
//	a delayed message is put again       schedule/level.go deliver, when the time in its unit has come,
//	                                     by delay.go Deliver
//	an expired file is chosen            cleanplan.go decide, for each file of plan; hours and
//	                                     percentages are in retention.go
//	an unmap waits for readers           segment/lifetime.go counts views, segment/end.go next
//	                                     orders the steps
//	what the checkpoint holds            checkpoint.go now collects it, storedir/checkpoint.go draws the file
//	the checkpoint is written            checkpoint.go save, each second and when queues are synced;
//	                                     commitlog/flush.go Flush notes the log's offset after each sync
//	missing units of a queue are rebuilt recovery/start.go FindStart decides from where, rebuild.go
//	                                     dispatches, dispatch.go mend replaces and skips units
//	a queue that lost a file is rebuilt  consumequeue/load.go DiscardIncomplete, recover.go open;
//	                                     segment/missing.go
//	an index that lost a file is built   index/repair.go sound, with recover.go keyed
//	again from there
//	a damaged queue is set aside         aside.go add, when dispatch.go cannot put to it, or
//	                                     suspect, when a reader meets damage; the index as well
//	and completed from the log           aside.go catchUp, after consumequeue/mend.go Repair
//	a unit is zeros, and is restored     get.go isMissing and restore, also for delay.go
//	or passed, if its record is lost     aside.go fill
//	a message gets into light queues     commitlog/append.go appendLight, dispatch.go enqueueLight
//	a unit is compared with its record   get.go queued
//	a key is compared with its record    query.go answers
//	a reader in Wait is woken            wait.go notify, called by dispatch.go dispatch
//
// What crosses the structures lives in this package, so that the story can be
// read in one place. The packages below own one thing each:
//
//	message        the record format and its codec: bytes to bytes
//	segment        the mapped file: positions, lifetime, preallocation, transient buffers, destruction
//	commitlog      the log over such files: append, read, sync, recovery
//	consumequeue   20-byte units per topic and queue
//	index          hash files from key to records
//	schedule       delivery of delayed messages
//	recovery       decides what Open does: where it starts, where the log ends, what was delivered
//	storedir       inspection of a directory; lock, abort marker, checkpoint, files in config/
//	audit          compares log, queues and index of a directory that nobody has open; only reads
//	mmap fsutil    the system calls; unsafe lives in mmap
//	service stats  the loop that runs background jobs; how optional system calls went
//	option         fills in defaults and names every bad value
//
// # Watermarks
//
//	Min ≤ Dispatched ≤ Committed ≤ Appended        Flushed ≤ Committed
//
// All are byte offsets in the commit log and none goes back while the store is
// open. Min never passes Dispatched or Flushed: what no queue has yet, or no disk, is
// not deleted. A queue that was set aside (aside.go) holds back Dispatched until it is
// complete, but no other queue; the index does not hold it back. With flush sync Dispatched
// follows Flushed, so that a reader by queue or key never sees what a power cut could take
// back.
//
// # Opening
//
//	store.go            lock
//	options.go          ResolveFor: unsupported features (storedir/inspect.go) and file sizes
//	recover.go          abort marker, checkpoint ─► queues, log, index: only read
//	recovery/start.go   where recovery starts: the first place that may lack something  (pure)
//	commitlog/scan.go   verify the log from that file on, several files at a time
//	recovery/end.go     the log end: torn tail or damage                               (pure)
//	recover.go          full disk: expired files go ─► abort marker ─► lower the checkpoint, cut,
//	                    erase; sync the log
//	rebuild.go          meanwhile dispatch again what queues and index may lack ─► services
//
// Nothing is changed or created before the log end is decided, not even the lock file, so a
// directory that Open rejects is exactly as it was. Of each queue the end
// is read; its files are opened and mapped when they are first used, so that a start with
// thousands of queues costs a few system calls for each.
//
// Symbolic links to files and directories are followed, and a broken link is an error: its disk
// may not be mounted. Deleting a file that is a link removes the link and keeps the target, as in
// RocketMQ. Files in a linked directory are deleted like any others.
//
// A start needs no space on the disk. The abort marker may stay empty, and what finds no
// room in queues and index is left to the dispatcher.
//
// The checkpoint has times, which RocketMQ reads, and behind them durable offsets in the
// log: of the log itself (saved with every sync), of all queues, with a sum that shows
// when one has lost units, of the index, and of the progress of delayed messages. After a
// crash only files from the lowest of these on are read; after a clean exit the
// last three. If the durable offsets are unknown, as after RocketMQ has used the
// directory, the whole log is read. The option recoverFrom has RocketMQ's own rules too.
//
// Bytes below the durable offset that are no records are damage; what was not durable is
// the torn tail and is cut. Damage is refused with its place, or by the option onCorruption
// truncated as RocketMQ does, or skipped: then its bytes stay, every later Open finds the
// range in config/skippedRanges.json, dispatch goes on behind it, At returns
// ErrNotFound with the range, and Get passes over units that point there. Damage in
// older files, which no start reads, is met by the readers. A log file that is missing
// between others is damage wherever it was; with skip an empty one takes its place.
//
// # Closing
//
// services.go has the table of background jobs. They start in its order and stop in
// reverse: first what deletes and what puts messages, then the log, which is made
// durable, then the dispatcher, at the end of the log, then queues and index, made durable
// as well. Then the checkpoint is saved and the abort marker removed. If anything fails
// the marker stays.
//
// # Options
//
// Options are data, with a zero value that works. Each package has the Settings that act
// in it, with their defaults and bounds (commitlog/settings.go, …); Options embeds them, so
// that they are nested in Go and flat in JSON and on a command line. Resolve fills in the
// defaults and names every bad value; every result of the lab stores what was resolved.
//
// # Same, fixed, different
//
// Held against RocketMQ 4.9.8 and 5.5.1 by scripts/interop.sh: either side opens, reads
// and goes on with what the other one closed or was killed over. A hazard is something
// that RocketMQ's store does wrong, or that is easily done wrong; H1 to H37 are numbers of
// ours, and one may have a line in two of the tables. The number of a
// hazard stands in the names of tests (TestH09_…) or in the comment above one; without
// a number it was found later.
//
// The same on disk:
//
//	records, blanks, units, index, checkpoint   byte for byte, but for what no script can fix
//	                                            (package bench/proof/interop)
//	H28  a key repeated in one message          two entries in the index; found once
//	H18  index times in whole seconds           widen the search; exact times decide
//	     end of the properties                  with or without separator, as put (4.9.1 to
//	                                            5.1.4 leave it out, others do not)
//	     checkpoint of 5.5, from where queues   written as well
//	     are to be recovered
//	     tags in the index, from 5.4 on         with indexTags on; accepted always
//	     extensions of queues                   with consumeQueueExt on
//	     confirm offset (duplicationEnable)     with Replicated; a start keeps it, as that of a
//	                                            broker with a controller does
//	     light queues (LMQ)                     as with enableLmq and enableMultiDispatch
//
// Fixed, and compatible. What RocketMQ's store does wrong, and what happens here:
//
//	H1   lock taken after load and recovery     taken before anything is read
//	H2   unmap under readers after an interval  never; the pages are exchanged for zeros
//	H3   pre-fill counts as built up to 2 GiB   never counts
//	H4   a lost last queue file gives a unit    zeros are no unit
//	H5   index of a log that is gone            nothing points behind the log
//	     a log without files is a new one       damage, as any other loss of durable bytes
//	H6   what a queue lacks is not rebuilt      each queue gets what it lacks
//	H7   truncated tail kept on disk            erased, durably
//	H8   damage in the middle cuts the log      refused or skipped, with file, offset and what
//	                                            follows; also of the last durable record
//	H9   record larger than a file: PUT_OK      refused
//	H10  32-bit bounds, references left behind  64 bits, and a view is released once
//	H11  files dropped though still there       stay in the list
//	H12  unit behind its place appended anyway  refused, repaired from the log on open
//	H13  flush without reference moves on       moves nothing
//	H14  record CRC of batches unreadable       separated and counted as for one message
//	H15  deletion stops at a file that is held  held files are off the log and block nobody,
//	                                            unless destroy is blocking
//	H16  bad deleteWhen ends all cleaning       refused by Open
//	H17  checkpoint ahead of the queues         has only what was synced
//	H18  first item of a rolled index late      lies at the begin of its file
//	H19  records indexed twice after a kill     added again, they change nothing
//	H20  two index files of one name            a name is never used again
//	H22  topic of ≤127 characters, >127 bytes   refused, instead of ending the next recovery;
//	                                            a retry topic becomes version 2
//	H24  age of a file by its modification time by store times of records; steps of the clock,
//	                                            also while the store is closed, count an
//	                                            hour later
//	H25  one failure ends writing for good      refusals heal when the disk does
//	H26  extension never cut, torn units        cut behind the last unit of its queue; an address
//	                                            never leads to another message
//	H27  reading an unknown queue creates it    creates nothing
//	H29  minimum of a pre-filled queue          the first message
//	H30  deleted topic: offsets from 0 again    go on, as long as the store stays open or
//	                                            the log reaches back to the deletion
//	H33  no next file: puts fail for a time     an error, nothing stored; heals by itself
//	H34  a foreign name fails the load          is left alone, among log, queue and index files
//	H35  a failed read loses messages           what is still in the log is never passed over
//	H36  index order by local time              by the offsets in the files
//	H37  unit lost when its append fails        built only when it is stored
//	     hash taken for key equality            every answer compared with its record
//	     start of recovery by the clock         by positions in the log, of what is durable
//	     lost queue directory: back in part     noticed by a sum over all queues, built anew
//	     stored physical offset not looked at   must equal the place of the record
//	     failed sync: logged, position moves on position stays, no more is accepted
//	     full disk: fault in the mapping        an error, nothing stored; heals by itself
//	     unknown disk usage counts as full      changes nothing, logged once
//	     disk measured by the deleting service  a service of its own; refusals heal
//	     retried or delayed message: in its     once, when it is due, and spends no queue
//	     light queues again, or a gap there     offset before
//	     expired queue keeps its minimum        is empty: minimum = maximum (as in 5.x)
//	     deleted topic: back after a crash      remembered until its records are gone;
//	                                            RocketMQ's own deletions are inferred
//	     delivery refused for its size, or      limits bind a put; what was accepted is
//	     dropped                                delivered, and tried again until it is
//	     one sync for each delayed message      one for all that are due together
//	     exact time of delivery without a timer refused
//	     delayed messages deleted unseen        kept until they are delivered, or named
//	     levels changed: early, late or never   delivered at the time stored in the unit
//	     4.9 recovers delayed messages without  the record has the time, also for units
//	     their time and delivers at once        that 4.9 has left
//
// Different on purpose:
//
//	H21  transient buffers run out: a file that an append waits for a buffer
//	     nobody can read
//	H23  several log directories                one; such a store is rejected
//	H31  writing without a mapping              syncPath pwrite, with buffers for any record
//	H32  queue files of one unit never cut      cut by the number of the unit, file by file
//	     delayed messages put together again    properties keep their order, and what no reader
//	     from a map                             sees; a level beyond the table is stored capped
//	     inner batches, batch consume queues,   refused
//	     light queues in a batch of messages
//
// # Glossary
//
// One word for one thing. The source of a word stands in brackets; [here] marks the few
// that this store had to coin.
//
//	commit log       the one log of all messages, a row of files of equal size [RocketMQ CommitLog]
//	segment          one file of such a row, mapped [RocketMQ MappedFile; log segment elsewhere]
//	record           one message as bytes in the commit log [RocketMQ]
//	blank            the filler record behind the last record of a full file [RocketMQ BLANK]
//	physical offset  a byte position in the commit log [RocketMQ]
//	queue offset     the number of a message in its queue, from 0 [RocketMQ]
//	consume queue    the units of one topic and queue number, in order [RocketMQ ConsumeQueue]
//	light queue      a queue of messages that are in the log under other topics [RocketMQ LMQ]
//	unit             20 bytes: physical offset, size, tag hash of a message [RocketMQ]
//	extension        a record beside a unit: store time and filter bit map [RocketMQ ConsumeQueueExt]
//	tag, key         what readers filter by; what they look messages up by [RocketMQ]
//	unique key       the key that the producer's client generates [RocketMQ UNIQ_KEY]
//	index file       hash slots and items from key to physical offset [RocketMQ IndexFile]
//	slot, item       the head of a hash chain; one entry of it [RocketMQ]
//	append           write a record at the end of the log, in memory [RocketMQ]
//	transient buffer memory that collects appends before they are written [RocketMQ TransientStorePool]
//	commit           write transient buffers to the page cache [RocketMQ]
//	flush            make what is in the page cache durable [RocketMQ]
//	sync             the system call that does it: msync, fdatasync, fsync [POSIX]
//	thorough         of a flush or commit: take what there is, however few pages [RocketMQ]
//	group commit     one sync for all puts that wait [DeWitt et al. 1984]
//	durable          read back after a loss of power [POSIX synchronized I/O completion]
//	dispatch         build units and index items from the log [RocketMQ reput, dispatch]
//	confirm offset   the log offset up to which readers see messages of a replicated log [RocketMQ]
//	watermark        an offset below which one thing is done for all records [stream processing]
//	backlog          bytes between two watermarks, such as appended but not dispatched [queueing theory]
//	preallocate      reserve the blocks of a file before they are written [POSIX posix_fallocate]
//	warm-up          touch each page of a new file once [RocketMQ warmMapedFileEnable]
//	populate         have the kernel provide pages before they are touched [Linux MADV_POPULATE_WRITE]
//	populate window  the part just ahead of the writer that is kept populated [here]
//	minor fault      a page in memory is mapped at first touch; major: it is read first [getrusage]
//	write-back       the kernel writes dirty pages on its own account [Linux]
//	memory lock      pages that may not leave memory [POSIX mlock]
//	checkpoint       the file that notes up to where what is durable [RocketMQ StoreCheckpoint]
//	abort marker     a file that exists while a store is open: found at Open, it means a crash [RocketMQ abort]
//	recovery         what Open does to make log, queues and index agree [ARIES]
//	settle           apply what recovery decided [here]
//	set aside        go on without a queue, or the index, that failed, and complete it later [here]
//	log end          the offset where recovery finds the last valid record to end [here]
//	torn tail        bytes behind the log end that a crash left incomplete [torn write, databases]
//	damage           bytes that were durable and are no valid records [here]
//	skipped range    damage that stays in place and is passed over, by the option onCorruption [here]
//	tombstone        what remembers a deleted topic until its records are gone [Bigtable]
//	retention        which files are kept, by age, size and disk usage [Kafka]
//	destroy          take a file down: name, mapping, blocks [RocketMQ MappedFile.destroy]
//	recycle          rename a destroyed file to become a later one of its log [PostgreSQL WAL]
//	roll             go on to the next file of the log [RocketMQ]
//	retire           take the oldest file off the log [here]
//	held file        a retired file that readers still use [here]
//	hanged file      a retired file that could not be removed at once and is tried again [RocketMQ]
//	reaper           the service that unmaps and closes destroyed files [POSIX: reap a process]
//	view             bytes of a segment together with a reference to it [RocketMQ SelectMappedBufferResult]
//	revoke           exchange the pages under a view for zeros; reads then fail [here]
//	delay level      one of the fixed delays after which a message becomes visible [RocketMQ]
//	service, step    a background job; one bounded piece of its work [Agrona Agent]
//	audit            compare log, queues and index of a directory that nobody has open [here]
package engine
