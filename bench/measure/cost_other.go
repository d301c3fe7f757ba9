//go:build !linux

package measure

// readProcess is not available on this system: ok is false.
func readProcess() process { return process{} }

func readDevice(string) device { return device{} }
