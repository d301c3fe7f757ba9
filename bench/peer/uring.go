package peer

// uringProgram is a file that a Rust program writes through io_uring.
var uringProgram = program{
	name:      "uring",
	command:   []string{"bench/peer/uring/run.sh"},
	scenarios: []string{"append", "append_sync"},
	durability: byFlush(
		"page cache, never synced: a power cut loses what the kernel has not written back",
		"RWF_DSYNC: durable when put returns; other writers may leave holes before it"),
	configs: []Config{{Name: "uring", Doc: "a file of bare bodies, one io_uring write for each, in Rust"}},
}
