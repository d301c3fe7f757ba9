package peer

// uringProgram is the peer that appends to a file through io_uring. It is written in Rust.
var uringProgram = program{
	name:      "uring",
	command:   []string{"bench/peer/uring/run.sh"},
	scenarios: []string{"append", "append_sync"},
	durability: byFlush(
		"written to the page cache and never synced: a power failure loses data that the kernel has not written back",
		"RWF_DSYNC: durable when put returns, but earlier puts of other writers may still be missing"),
	configs: []Config{{Name: "uring", Doc: "a file of message bodies without headers, written from Rust with one io_uring write each"}},
}
