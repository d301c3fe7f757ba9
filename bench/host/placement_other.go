//go:build !linux

package host

import "errors"

func allowedCPUs() CPUs { return nil }

func (c CPUs) bind(int) error { return errors.Join(errPlacement, errors.ErrUnsupported) }

// BindProcess returns an error, because pinning threads is supported only on Linux.
func (c CPUs) BindProcess() error { return c.bind(0) }
