//go:build !linux

package service

import "time"

// lowerPriority does nothing: threads have no priority of their own here.
func lowerPriority(int) {}

// threadCPU is 0: the system does not count it by thread.
func threadCPU() time.Duration { return 0 }

// nap waits for d.
func nap(d time.Duration) { time.Sleep(d) }
