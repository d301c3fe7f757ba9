package host

import "strconv"

// OwnMemory returns the bytes that a process holds and the kernel cannot simply drop: its anonymous,
// shared and locked pages. Other cached pages of files are left out. It returns 0 if that is not known.
func OwnMemory(pid int) int64 {
	status := ReadWords("/proc", strconv.Itoa(pid), "status")
	kiB := ValueOf(status, "RssAnon:") + ValueOf(status, "RssShmem:") + ValueOf(status, "VmLck:")
	return int64(kiB << 10)
}
