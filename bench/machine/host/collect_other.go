//go:build !linux

package host

import (
	"errors"
)

// system records that machine facts are unavailable on systems other than Linux.
func (f *Facts) system(string) {
	f.unknown("machine", errors.ErrUnsupported)
}

func (f *Facts) memory() { f.system("") }

// CPUQuota returns no limit on systems other than Linux.
func CPUQuota() Quota { return Quota{} }

// VolumeOf returns only the path on systems other than Linux.
func VolumeOf(dir string) Volume { return Volume{Path: dir} }
