//go:build !linux

package measure

// readProcess returns no usage data on systems other than Linux.
func readProcess() process { return process{} }

func readDevice(string) device { return device{} }
