//go:build !linux

package pressure

import "fmt"

// ownMemoryGroup finds none: control groups are of Linux.
func ownMemoryCgroup() (memoryCgroup, error) {
	return memoryCgroup{}, fmt.Errorf("%w: control groups exist on Linux only", errNoCgroup)
}
