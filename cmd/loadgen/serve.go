package main

import (
	"commitlab/bench/target"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/target/filestore"
)

// serveCommand is the hidden command that runs a built-in Go store for a run.
type serveCommand struct {
	Store string `arg:"" enum:"engine,file" default:"engine" help:"The store: engine or file."`
}

// Run answers the generator's requests until standard input ends.
func (c serveCommand) Run(con console) error {
	if c.Store == "file" {
		return target.Serve(con.stdin, con.stdout, filestore.Open)
	}
	return enginestore.Serve(con.stdin, con.stdout)
}
