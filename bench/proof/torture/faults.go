package torture

import (
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"commitlab/engine/mmap/mmaptest"
)

// powerOff returns a fault rule that simulates a power failure. The first calls-1 disk calls
// succeed, and all later ones block forever. The channel off is closed when the first call blocks.
func powerOff(calls int) (r mmaptest.Rule, off <-chan struct{}) {
	failed := make(chan struct{})
	fail := sync.OnceFunc(func() { close(failed) })
	var count atomic.Int64
	return func(op mmaptest.Op, _ string) error {
		if !op.MemoryOnly() && count.Add(1) >= int64(calls) {
			fail()
			select {}
		}
		return nil
	}, failed
}

// diskFull returns a fault rule that fails the given number of disk calls with ENOSPC and counts
// them in failed. It affects file allocation and, if sparse is true, also writes, because a sparse
// file gets its blocks when it is written.
func diskFull(times int, sparse bool, failed *atomic.Int64) mmaptest.Rule {
	var count atomic.Int64
	return func(op mmaptest.Op, _ string) error {
		needsSpace := op == mmaptest.OpAllocate || op == mmaptest.OpZeroFill || sparse && op == mmaptest.OpWrite
		if needsSpace && count.Add(1) <= int64(times) {
			failed.Add(1)
			return syscall.ENOSPC
		}
		return nil
	}
}

// isSync reports whether op syncs a mapped file.
func isSync(op mmaptest.Op) bool { return op == mmaptest.OpSync || op == mmaptest.OpSyncData }

// syncFails returns a fault rule that lets the first calls-1 syncs of commit log files succeed and
// fails all later ones with EIO.
func syncFails(calls int) mmaptest.Rule {
	var count atomic.Int64
	return func(op mmaptest.Op, path string) error {
		if isSync(op) && strings.Contains(path, "commitlog") && count.Add(1) >= int64(calls) {
			return syscall.EIO
		}
		return nil
	}
}
