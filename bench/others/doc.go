// Package others runs the benchmarks of package bench on three other logs, to show where this store
// loses. It is a module of its own, so that only those who run it download the libraries. It has
// the same flags and benchmark names. In the root of the repository, run:
//
//	go test ./bench -run '^$' -bench 'Append|Get|Lookup' -count 6 > ours.txt
//	go -C bench/others test -run '^$' -bench . -count 6 > others.txt
//	go tool benchstat -col /config -table filesystem ours.txt others.txt
//
// All logs get the same bodies, but they do not do the same work or give the same guarantees:
//
//   - This store appends a record with a topic, a key and a checksum, and builds a queue and a key
//     index in the background. An Append survives a crash of the process. Get and Lookup return
//     cached bodies without copying them or verifying their checksums.
//   - bare-file is a file with a write buffer of 64 KiB, which a crash of the process loses. It has
//     no keys, so no Lookup. Get relies on all records having one size, and copies and verifies
//     them. With 64 writers it uses group commit, and overwrites zeros that it has written ahead.
//   - raft-wal syncs every write, so it has no Append. It has no keys either. Get reads and copies
//     one message at a time.
//   - pebble is a key-value store, here with a message's position as its only key. A crash of the
//     process can lose the latest Appends. Reads use compacted tables in Pebble's own cache.
//
// Get and Lookup do not read the bodies that they receive, which favours the logs that do not copy.
package others
