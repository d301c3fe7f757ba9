package host

import (
	"strings"

	"github.com/prometheus/procfs"
)

// mountEscapes reverses the octal escapes that the kernel writes in a mount table.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\043`, "#", `\134`, `\`)

// unescaped takes the results of reading a mount table, and returns them with the real paths.
func unescaped(mounts []*procfs.MountInfo, err error) ([]*procfs.MountInfo, error) {
	for _, m := range mounts {
		for _, path := range []*string{&m.Root, &m.MountPoint, &m.Source} {
			*path = mountEscapes.Replace(*path)
		}
	}
	return mounts, err
}
