// Package machine controls and observes the machine around a store's process. A [Cgroup] or an
// [Evictor] limits the store's memory, a [Meter] reads what a step has used, [WaitQuiet] separates a
// run from its predecessor, and [Pressure] adds competing load.
//
// Nothing outlives a killed generator for long: the processes of a Pressure exit with it, their
// file is unlinked, and the next NewCgroup removes abandoned cgroups.
package machine
