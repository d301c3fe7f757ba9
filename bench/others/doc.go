// Package others runs the benchmarks of package bench on other stores, to show where this store
// wins and where it loses. It is a module of its own, so that only those who run it download the
// libraries. It has the same flags and benchmark names.
//
// # At full speed
//
// In the root of the repository, this command compares this store (tuned) with RocketMQ's store,
// Kafka's log, Pebble, the limit of the disk and the least work that a replay needs (floor):
//
//	go -C bench/others test -run '^$' -bench 'Write|Replay|Find|Restart' -job-mib 128 -rounds 6 -timeout 0 |
//		go tool benchstat -col /config -
//
// The stores take turns. The lines above the tables say what work each one leaves out, and
// results/README.md explains their settings. To select stores, use a pattern such as
// 'Replay/config=(tuned|kafka)'.
//
// RocketMQ and Kafka need Linux, JDK 17 and Maven. Without those, the other stores still run, and a
// line above the tables says what is missing. Each of the two runs in a JVM of its own, which first
// warms up on other messages. The CPU time is that of the whole JVM. Restart leaves out the start of
// the JVM. JAVA_OPTIONS adds flags for the JVM.
//
// # One operation at a time
//
// Append, AppendSync, Get and Lookup run on the Go logs only:
//
//	go test ./bench -run '^$' -bench 'Append|Get|Lookup' -rounds 6 > ours.txt
//	go -C bench/others test -run '^$' -bench 'Append|Get|Lookup' -rounds 6 > others.txt
//	go tool benchstat -col /config -table filesystem ours.txt others.txt
//
// All logs get the same bodies, but they do not do the same work or give the same guarantees:
//
//   - This store appends a record with a topic, a key and a checksum, and builds a queue and a key
//     index in the background. An Append survives a crash of the process. Get and Lookup verify the
//     checksums of cached messages, and return copies.
//   - bare-file is a file with a write buffer of 64 KiB in the process. Most Appends only copy to
//     that buffer, and a crash of the process loses them. It has no keys, so no Lookup. Get relies on
//     all records having one size, and copies and verifies them. With 64 writers it uses group
//     commit, and overwrites zeros that it has written ahead.
//   - raft-wal syncs every write, so it has no Append. It has no keys either. Get reads and copies
//     one message at a time.
//   - pebble is a key-value store, here with a message's position as its only key. A crash of the
//     process can lose the latest Appends. Reads use compacted tables in Pebble's own cache.
package others
