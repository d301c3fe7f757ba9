package main

import "commitlab/bench/machine/disk"

// emulateDiskCommand is the hidden command that serves the emulated disk of a run.
type emulateDiskCommand struct{}

// Run answers the kernel's requests until standard input ends.
func (emulateDiskCommand) Run() error { return disk.Serve() }
