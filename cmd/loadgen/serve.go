package main

import "commitlab/bench/target/enginestore"

// serveCommand is the hidden command that runs the engine as the store of a run.
type serveCommand struct{}

// Run answers the generator's requests until standard input ends.
func (serveCommand) Run(con console) error { return enginestore.Serve(con.stdin, con.stdout) }
