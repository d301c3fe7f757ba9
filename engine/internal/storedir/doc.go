// Package storedir defines the layout of a store directory and reads and writes its metadata files:
// the abort marker, the checkpoint, the delivery progress of delayed messages, and the lists of
// skipped log ranges and deleted topics.
//
//	<root>/
//	├── commitlog/        00000000000000000000, 00000000001073741824, …, and the in-use marker
//	├── consumequeue/     <topic>/<queue id>/00000000000000000000, …
//	├── index/            yyyyMMddHHmmssSSS, …
//	├── config/           JSON metadata, and copies of the files that a refused broker resets
//	├── commitlab-rebuild exists while a repair rebuilds the queues and index
//	├── commitlab-unfinished-backup exists while a backup is written to the directory
//	├── abort             exists while the store is open, or after a crash
//	├── checkpoint        records how much of the log, queues and index is durable
//	└── lock              byte 0 is locked while the store is open
//
// Everything in a closed store is either in Apache RocketMQ's format or in a location that RocketMQ
// ignores, so each can open the other's directory. The caller must hold the lock whenever it changes
// the directory.
package storedir
