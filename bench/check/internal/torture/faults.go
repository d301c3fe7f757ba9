package torture

import (
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"commitlab/engine/mmap/mmaptest"
)

// noFaults is the fault rule that injects no fault.
func noFaults(mmaptest.Op, string) error { return nil }

// powerFailureRule returns a fault rule that simulates a power failure at the given disk call,
// counting from 1. That call and all later ones block forever. The returned channel is closed when
// the power fails.
func powerFailureRule(failingCall int) (rule mmaptest.Rule, powerFailed <-chan struct{}) {
	failed := make(chan struct{})
	fail := sync.OnceFunc(func() { close(failed) })
	var count atomic.Int64
	rule = func(op mmaptest.Op, _ string) error {
		if !op.MemoryOnly() && count.Add(1) >= int64(failingCall) {
			fail()
			select {}
		}
		return nil
	}
	return rule, failed
}

// diskFullRule returns a fault rule that makes the given number of file allocations fail with
// ENOSPC. It adds each failure to the given counter. If files are sparse, writes fail too, because
// a sparse file gets its blocks when it is written.
func diskFullRule(callsToFail int, sparse bool, failures *atomic.Int64) mmaptest.Rule {
	var count atomic.Int64
	return func(op mmaptest.Op, _ string) error {
		fillsHole := sparse && op == mmaptest.OpWrite
		needsSpace := op == mmaptest.OpAllocate || fillsHole
		if needsSpace && count.Add(1) <= int64(callsToFail) {
			failures.Add(1)
			return syscall.ENOSPC
		}
		return nil
	}
}

// isLogSync reports whether op syncs a mapped file of the commit log.
func isLogSync(op mmaptest.Op, path string) bool {
	return (op == mmaptest.OpSync || op == mmaptest.OpSyncData) && strings.Contains(path, "commitlog")
}

// syncFailureRule returns a fault rule that makes syncs of commit log files fail with EIO. The
// argument is the number of the first sync to fail, counting from 1.
func syncFailureRule(firstFailingSync int) mmaptest.Rule {
	var count atomic.Int64
	return func(op mmaptest.Op, path string) error {
		if isLogSync(op, path) && count.Add(1) >= int64(firstFailingSync) {
			return syscall.EIO
		}
		return nil
	}
}
