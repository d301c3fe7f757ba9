// Package torture crashes a store repeatedly and checks its contents after each recovery. It
// detects acknowledged messages that are lost, duplicated, moved or changed, and stored messages
// that were never put.
//
// A run consists of rounds, all on the same store directory. A round picks one set of engine
// options and runs one to three sessions. A session is a child process that opens the store, puts
// generated messages, reports each put to the parent, and then crashes or shuts down. After the
// last session of a round, the parent opens the store, reads the new records by offset, queue, tag
// and key, compares them with the reports, and audits the files. Records that pass are added to the
// ledger, the list of records that the store must hold in all later rounds.
//
// # How a session ends
//
//	kill    The process receives SIGKILL. Its memory is lost, but the page cache survives.
//	power   Power fails at a random disk call (simulated by package mmaptest). Any sector, file
//	        length or directory entry that was not synced may or may not survive. That includes
//	        the files in config/.
//	full    The disk is full for a while and then has space again. Then the process is killed.
//	sync    A sync fails, after which the store must reject all puts. Then the process is killed
//	        or power fails.
//	close   The store shuts down cleanly.
//
// Kills and power failures can also occur while the store opens or closes. A round with several
// sessions is checked only after the last one, so recovery itself is interrupted too.
//
// Data that a killed process left in the page cache is not yet on disk. If power fails in the next
// session, only data that either process synced is certain to survive. The earlier session
// therefore records its syncs in an image of the durable data.
//
// # Disturbances
//
// Before a process opens the store, the run may also:
//
//   - change maxBodyBytes, appendCRC and delayLevels. The store must reject puts over the new size
//     limit, and must still deliver the delayed messages it accepted earlier, but not early.
//   - fill the disk, so that there is no space to rebuild consume queues or the index.
//   - delete or truncate an index or consume queue file, or delete a whole queue or the index.
//
// Delayed messages become due throughout a run, including at the moment of a crash. The summary
// reports how often files were lost, the disk was full and puts were too large.
//
// Half of the sessions are short of file descriptors or disk space for a while. Afterwards puts,
// flush, dispatch and retention must all resume before the session ends as planned.
//
// After half of the checks, a block of the commit log is zeroed or a byte of a body is changed. No
// read may then return a changed body or pass over a corrupt message in silence, and all other
// messages must stay readable. The original bytes are restored before the next round.
//
// With some option sets, a reader in the child process checks the oldest records while the writers
// run. It reads them through the page cache and the block cache, and keeps one of them until its
// file has been deleted.
//
// # Which messages must survive
//
//	flush   if the page cache survives           if power fails
//	sync    every put that waited for its sync   every put that waited for its sync
//	async   every put; with transient buffers,   every put that had been flushed
//	        those committed to the page cache
//
// The acknowledged messages of a session must survive up to some log offset, without gaps, and that
// offset must cover at least the messages in the table. The later messages may be lost, and the
// summary reports how many were. Messages that a later session of the round recovered must also
// survive that session's crash. A put that failed without storing anything must not appear in the
// store, and a lost message must not reappear.
//
// A batch must survive whole or not at all. Only a power failure may leave just its first messages.
// One body in 52 is huge, with 64 to 96 KiB. Half of the kills during puts are aimed at the middle of
// a batch or of a huge body.
//
// The store sees a volume that other programs have filled to 85 % or more, and that must delete
// nothing. If the size of the commit log is limited, the store deletes its oldest files during the
// sessions. Only the messages in those files may disappear. With Options.Force, forced deletion sets
// that limit in place of the store's option MaxLogBytes.
//
// # Consumers
//
// Every session runs named consumers: one for each queue, some with a tag filter, and some so slow
// that retention overtakes them. They skip the messages that an error reports as missed or corrupt.
// The handlers of two consumers put a result for each message.
//
//   - No message is skipped. Each one before a consumer's position was handled, was rejected by the
//     filter, or was reported by an error and had really expired or been corrupted.
//   - A saved position never moves back, and is never ahead of the flushed log.
//   - A position implies its work. The result of each message before it is flushed, and survives.
//   - Little is repeated. A position must be saved 2 s after its message was handled, or 2.6 s in a
//     session that is short of descriptors. Time in which the machine stalls does not count. While the
//     flush is late or has failed, messages may come again. After a clean shutdown, none does.
//
// A third of the sessions that crash begin with over 2 s of slow puts, so that positions must be
// saved. Half of those have no periodic flush. Half of the power failures add the beginning of another
// line to config/consumers.json.
//
// # Backups
//
// Nearly half of the sessions call Backup while the writers and the consumers run. In a third of those,
// the crash or the shutdown does not wait for it. A backup that this interrupts must be missing or empty,
// or Open must reject it. Any other must pass the audit before it is opened, and must open with the
// default options. It then gets the same checks as the store, and must have every message that was
// acknowledged before the call.
//
// The backup's own disk is not simulated, so it loses no data in a power failure. There are no backups
// with Options.Force.
//
// # Large rounds
//
// The log files of ordinary rounds have at most 256 KiB, and everything is flushed many times per
// second. Some of the store's work begins only at larger sizes and rates: it extends the allocation
// of the first log file, starts and stops prefaulting, syncs the queues by the growth of the log,
// and replaces pages in the block cache. With Options.Large, each round therefore writes large
// messages to a new store with 72 MiB log files and the default flush intervals. These rounds also
// check that no record is put where the file has no disk blocks, because on a full disk that would be
// a memory fault. They corrupt no data, are independent of each other, and use DIR/large as DIR.
// Every fourth one is a bulk load, which the store writes with pwrite. Its kill cuts such a write short.
//
// # Repairs
//
// With Options.KillCommands, each round writes a new store, corrupts it, and kills a repair of it.
// The kill occurs at a random disk call, after a random delay, or while the old files are removed.
// The next Open must find every unexpired message, and the next offset of every queue. It must
// finish a repair that had begun to remove files. Any other repair must succeed when it is run
// again. These rounds are independent of each other and use DIR/commands.
//
// # Repeating a round
//
// The plan of a round depends only on the seed and the round number, although the exact moment of a
// crash also depends on the machine. The working directory keeps a snapshot from before the last
// round, so that a round with a violation can be repeated:
//
//	DIR/store         the store
//	DIR/before-R      the store and the ledger before round R, for the last and the next round
//	DIR/violation-R   the store in which round R found a violation
//	DIR/image         the durable data of a killed session in the current round
//	DIR/config-image  the same for config/
//	DIR/backup        the backup of the last session
//	DIR/clock         a file that the child syncs to measure its time
//	DIR/clone         the files that survived a power failure in the current round
//
// # Concurrency
//
// Run executes its rounds sequentially, with at most one child process at a time.
package torture
