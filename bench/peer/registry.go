package peer

import (
	"fmt"
	"slices"
)

// program is a peer of this repository.
type program struct {
	name string // Options.Peer
	// command starts it: a path from the root of the repository, and first arguments.
	// Options.Generation, if there is one, is the next argument.
	command   []string
	scenarios []string // those that it can do
	// durability returns what a power cut would lose under resolved options.
	durability func(Options) string
	configs    []Config // their Options.Peer is filled in
}

// programs lists the peers in the order in which they are shown. A new one needs an entry here
// and a row for each configuration in the first table of bench/peer/README.md.
var programs = []program{
	rocketMQProgram,
	fileProgram, raftWALProgram, etcdWALProgram, tidwallWALProgram, natsProgram, pebbleProgram, badgerProgram, boltProgram,
	chronicleProgram,
	chroniclePretouchProgram,
	uringProgram,
}

// byFlush is the durability of a store with a fast setting, for flush async, and a durable one.
func byFlush(fast, durable string) func(Options) string {
	return func(o Options) string {
		if o.Flush == sync {
			return durable
		}
		return fast
	}
}

// Configs lists the named configurations in the order in which they are shown.
var Configs = allConfigs()

func allConfigs() (all []Config) {
	for _, p := range programs {
		for _, c := range p.configs {
			c.Options.Peer = p.name
			all = append(all, c)
		}
	}
	return all
}

// program returns the program that the options name. A study that another build planned may
// name an unknown one; the error wraps ErrUnavailable.
func (o Options) program() (program, error) {
	i := slices.IndexFunc(programs, func(p program) bool { return p.name == o.Peer })
	if i < 0 {
		return program{}, fmt.Errorf("%w: this build has no peer %q", ErrUnavailable, o.Peer)
	}
	return programs[i], nil
}
