package mmap

import (
	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil"
)

// Memory returns the number of bytes of memory available to this process, or 0 if that is unknown.
// source is "machine" for physical memory, or the path of the cgroup file with the lowest limit.
func Memory() (bytes int64, source string) {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 0, "unknown"
	}
	bytes = int64(info.Totalram) * int64(info.Unit)
	if limit := fsutil.CgroupMemoryLimit(); limit.File != "" && limit.Bytes < bytes {
		return limit.Bytes, limit.File
	}
	return bytes, "machine"
}
