//go:build !linux

package service

import "time"

// lowerPriority does nothing, because this platform has no per-thread priorities.
func lowerPriority(int) {}

// threadCPU returns 0, because this platform does not report CPU time per thread.
func threadCPU() time.Duration { return 0 }

func nap(d time.Duration) { time.Sleep(d) }
