// Package engine is an embeddable message store built on memory-mapped files. It has the design of
// Apache RocketMQ's local file store, and either can open the other's directory. It is tested only
// on Linux.
//
//	store, err := engine.Open("data", engine.Options{})
//	if err != nil { ... }
//	defer store.Close()
//
//	_, err = store.Put(&message.Message{Topic: "orders", QueueID: 0, Body: []byte("two books")})
//	if err != nil { ... }
//
//	billing := engine.Consumer{Name: "billing", Topic: "orders", QueueID: 0}
//	err = store.Consume(ctx, billing, func(m *engine.StoredMessage) error { // until ctx is done
//		fmt.Printf("%d: %s\n", m.QueueOffset, m.Body)
//		return nil
//	})
//
// Import the packages as "commitlab/engine" and "commitlab/engine/message". The module is not
// published: add "require commitlab v0.0.0" and "replace commitlab => path/to/clone" to go.mod and
// run go mod tidy.
//
// All methods of [Store] are safe for concurrent use. Only one process can have a directory open.
// [Repair] rebuilds the queues and the index of a directory that is not open.
//
// # Guarantees
//
//   - A consumer gets a [MissedError] in place of messages that have expired or lie in a range that
//     Open has skipped. In place of any other missing or invalid message, unless its topic was
//     deleted, a read returns a [CorruptionError]. Every read verifies the record's checksum.
//   - Until Close, the store uses only the directory that it locked, whatever happens to its path or
//     to the working directory. No other store can open that directory.
//   - When a shortage of descriptors or disk space ends, the store resumes all its work. Only a
//     failed sync, a truncated log or [ErrDispatchStopped] is permanent. Each appears in
//     Snapshot.Failures and in the log.
//   - The queue offset of a message that has been flushed is never assigned again, even if its
//     topic was deleted.
//   - Under an overload, puts wait, so that acknowledged messages soon become readable and durable.
//     [Store.PutContext] lets the caller decide for how long.
//
// # Writing
//
// [Store.Put] appends a message to the commit log, which all topics share. The message also belongs
// to one queue, identified by its topic and queue ID, in which messages are numbered from 0. Queues
// need not be created. By default Put does not wait for the disk, so the message survives a crash
// of the process but not necessarily a power cut. With Options{Flush: FlushSync} it survives both.
//
// A message's tag and keys are properties:
//
//	m.Properties, err = m.Properties.Set(message.PropertyKeys, "order-7") // or PropertyTags
//
// # Reading
//
// A background dispatcher adds each message to its queue and to the key index, usually within a
// millisecond. Consume and Follow wait for that. Before any other read of a message that was just put,
// call [Store.Wait]. Messages that were stored before Open are readable when Open returns, unless
// they are delayed or unconfirmed, or the read fails with [ErrDispatchBehind].
//
//   - [Store.Consume] passes each message of a queue to a handler, and keeps the position.
//   - [Store.Follow] iterates over copies of a queue's messages, from an offset that you keep.
//   - [Store.Get] reads a batch from a queue, optionally filtered by tag.
//   - [Store.Query] finds messages by key.
//   - [Store.At] reads the message at an offset in the commit log.
//   - [Store.OffsetByTime] finds the queue offset for a point in time.
//
// Every read returns copies, which the caller may change. Consume reuses their memory when the handler has
// returned, and Get and Query when the result is passed to another read; see [StoredMessage].
//
//	var found engine.QueryResult
//	err = store.Query(&found, engine.Query{Topic: "orders", Key: "order-7", Limit: 10})
//	// found.Messages now holds the matches, newest first
//
// # Retention and disk space
//
// The store deletes whole log files, oldest first, whether or not their messages have been read.
// By default, only the retention time and the program's own requests delete a message:
//
//   - Files older than 72 hours (FileReserved) are deleted between 04:00 and 05:00 (DeleteWhen), or
//     at any time if that hour was missed or the disk is more than 75% full. [Store.DeleteExpired]
//     deletes them at once. [Store.DeleteOldest] deletes a file whatever its age.
//   - The store remembers a longer FileReserved, and keeps to it if it is opened with Options{}. If
//     RocketMQ has had the directory, nothing expires until that option is set again.
//   - If the disk is more than 90% full (DiskWarningPercent) and no file may be deleted, Put fails
//     with [ErrDiskFull] until there is room again.
//   - To delete unexpired files instead, limit the size of the log with MaxLogBytes, or set
//     DiskCleanForciblyPercent. A RocketMQ broker does the latter at 85%.
//   - The file that is being written does not expire, so a quiet store keeps its last messages for
//     longer than FileReserved.
//
// A new store reserves 64 MiB of disk, and more as it fills, until the current and the next log
// file each have 1 GiB (CommitLogFileBytes). With a small disk or a small MaxLogBytes, all files
// are smaller and less is reserved; see [AllocateFallocate]. Each file of the key index is a sparse
// file of up to 400 MiB; lower IndexSlots and IndexItems to make it smaller, or set DisableIndex.
// Most other [Options] can be left at zero. The store logs warnings and errors to slog.Default(),
// or everything to Options.Logger if that is set.
//
// # Memory
//
// The cached pages of mapped files count in the RSS of the process, which can therefore grow to
// most of the memory. That is no leak. The kernel takes the pages back when it needs them.
//
// # A frozen disk
//
// A write through a mapping can wait for the disk in a page fault, and Go's garbage collector waits
// for that thread. A disk that stops answering, or a frozen file system, can therefore stop every
// goroutine of the program. Options{SyncPath: [SyncPwrite]}, the default with FlushSync, avoids
// that for the commit log. The queues and the index are still mapped, so a small risk remains. With
// FlushAsync, it loses the buffered records if the process crashes.
//
// # Backup
//
// [Store.Backup] copies a running store. A copy made by another program is complete only if the store
// is closed. To keep the pause short, copy the running store, close it, and repeat the same command,
// which then copies only the files that have changed:
//
//	rsync -a --delete --sparse --copy-links data/ backup/
//
// The store advances the modification time of every file that it has changed, at the latest in
// Close. After a crash, open and close the store before the last copy, or add --checksum. An atomic
// snapshot of a file system that holds the whole store is a backup too, and opens as after a crash.
//
// # Packages for other programs
//
// This package and two others are meant for programs that embed the store:
//
//   - [commitlab/engine/message] defines a message and its encoding.
//   - [commitlab/engine/audit] inspects, reads and verifies a store directory without changing it.
//
// The other subpackages serve this module's store, lab and tests, and may change in any release.
//
// # Status
//
// The file format stays compatible with RocketMQ's, and every later release opens a store's files.
// If a change of the API affects a program, CHANGELOG.md gives the upgrade step.
//
// DESIGN.md explains the implementation.
package engine
