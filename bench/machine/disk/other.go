//go:build !linux

package disk

import (
	"context"
	"errors"

	"commitlab/bench/result"
)

// The Linux files document these declarations.

var errNotLinux = errors.New("creating a disk needs Linux")

type Disk struct{}

func Check(Options, int64) error { return errNotLinux }

func Mount(context.Context, Options) (*Disk, error) {
	return nil, errNotLinux
}

func (*Disk) Dir() string             { return "" }
func (*Disk) Usage() result.DiskUsage { return result.DiskUsage{} }
func (*Disk) Close() error            { return errNotLinux }
func Serve() error                    { return errNotLinux }
func RemoveAbandoned() error          { return nil }
