//go:build !linux

package service

// lowerPriority does nothing, because this platform has no per-thread priorities.
func lowerPriority(int) {}
