// Package storedir owns what lies in the root of a store directory and is not
// a log: the directory lock, the abort marker, the checkpoint, the progress of delayed
// messages, and the lists of skipped ranges and of deleted topics.
//
//	<root>/
//	├── commitlog/        00000000000000000000, 00000000001073741824, …
//	├── consumequeue/     <topic>/<queue id>/00000000000000000000, …
//	├── index/            yyyyMMddHHmmssSSS, …
//	├── config/           JSON
//	├── commitlab-repair/ present while a repair runs, or after it was killed; see staging.go
//	├── abort             present while the store is open, or after a crash
//	├── checkpoint        4096 bytes: the time and the place up to which each part is durable
//	└── lock              byte 0 is locked while the store is open
//
// All of it is as Apache RocketMQ writes it, or in places that it does not look at, so
// that either opens the other's directory. The lock is taken before anything in the
// directory is changed, and released after everything else.
//
// [Layout.Unsupported] and [Layout.Sizes] inspect a directory without changing it. The first
// decides by a list of what is supported (see rules): anything else in the root that is not empty
// is reported, by the name of the RocketMQ feature if it is a known one.
package storedir
