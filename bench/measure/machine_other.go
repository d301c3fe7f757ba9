//go:build !linux

package measure

// ReadMachine returns an empty snapshot on systems other than Linux.
func ReadMachine() Machine { return Machine{} }
