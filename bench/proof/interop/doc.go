// Package interop proves that this store and RocketMQ's are interchangeable: either
// opens, reads and continues the directory that the other one wrote. The command
// cmd/interop runs its parts here, bench/peer/rocketmq runs their counterparts on
// RocketMQ's own store, and scripts/interop.sh compares what both did.
//
//	Script    what is put into a store: messages of every kind, the same for both
//	Answers   everything that a store answers about its content, line by line
//	Bytes     the records and units of two directories, byte by byte
//
// # Script
//
// JSON lines. The head has the sizes of the store's files, so that a small script
// fills several files of each kind, and may have another table of delays than the script
// before it; every other line is one call of the store:
//
//	{"kind":"script","seed":1,"operations":400,"commitLogFileBytes":65536,…}
//	{"kind":"put","n":0,"since":"v4","messages":[{"topic":"AaTopic","queueId":1,…}]}
//	{"kind":"batch","n":1,"since":"v4","messages":[{…},{…},{…}]}
//
// A script has all that a producer decides, clocks and hosts included; a body is
// given by its length and a seed. What the store decides (offsets, store times) is
// not in it. Operations that only RocketMQ 5 can store are marked "since":"v5" and
// left out for 4.x. A script avoids what either implementation does wrong on purpose
// of nobody: records larger than a file, topics whose length byte overflows, delays
// that expire while a store is read.
//
// # Answers
//
//	{"kind":"log",…}      first and last offset
//	{"kind":"record",…}   every record, by physical offset: all fields, SHA-256 of its bytes
//	{"kind":"queue",…}    first and next offset of a queue; then for this queue
//	{"kind":"message",…}    every unit with the record that it points at
//	{"kind":"get",…}        the result of a Get at its bounds and beyond
//	{"kind":"time",…}       queue offsets by store time, around the first, a middle and the last
//	{"kind":"key",…}      for every topic and key: the records found by it
//
// Queues are ordered by topic and id, keys by topic and key, each compared by bytes.
// Queues that never had a message are left out: RocketMQ lists them by chance. Lines
// of kind time are written for release 5 only, which has both bounds; 4.x returns the
// nearer neighbour. Queries by key drop messages with another key of the same hash, as
// a client of RocketMQ does.
//
// # Bytes
//
// Two directories that were written from the same script and closed in order differ
// only in what a script cannot fix, which is counted:
//
//	store timestamp          the clock of the store
//	properties of a delayed  rebuilt from a map, which has no order: the order differs, a
//	  message, or of one in  property without value is dropped, the last separator is
//	  light queues           there or not
//	physical offset, place   follow a record before that has another size
//	  of a blank
//	tags code of a delayed   its delivery time, counted from the store's clock
//	  message
//
// The files are read without opening a store and without trust in what is compared:
// records are cut out by their sizes, and differences are searched for in the bytes.
package interop
