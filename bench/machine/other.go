//go:build !linux

package machine

import (
	"errors"
	"os"
	"syscall"

	"commitlab/bench/result"
)

func cgroupParent() (string, controller, error) {
	return "", controller{}, errors.New("cgroups exist only on Linux")
}

func unitHasLimits() bool { return false }

// CanLock returns nil, because only Linux is checked.
func CanLock(int64) error { return nil }

func (m *Meter) read(c *Counters, _ int) {
	c.total.Unknown = result.Unknown{CPU: true, Disk: true, Stalls: true}
}

// CountSyncs does nothing, because it needs Linux.
func (m *Meter) CountSyncs() (stop func()) { return func() {} }

func listProcesses() []int { return nil }

func enableDirectIO(*os.File) bool { return false }

func SyncFileSystem(string) { syscall.Sync() }

// UsePreciseTimers does nothing, because only Linux has timer slack.
func UsePreciseTimers() (restore func()) { return func() {} }

func (e *Evictor) sweep() error { return errors.ErrUnsupported }
