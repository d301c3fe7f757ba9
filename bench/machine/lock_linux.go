package machine

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// CanLock checks that a child process may mlock two log files of the given size. If not, it returns
// a result.Shortfall. As a side effect, it raises this process's soft limit on locked memory to the
// hard limit, so that children inherit it.
func CanLock(fileBytes int64) error {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit) == nil {
		limit.Cur = limit.Max
		_ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, &limit) // if this fails, the old limit is tested
	}
	// The limit does not apply to a process with CAP_IPC_LOCK, so try to lock a mapping. With
	// PROT_NONE, the mapping takes no memory.
	probe, err := unix.Mmap(-1, 0, int(2*fileBytes), unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_LOCKED)
	if err == nil {
		return unix.Munmap(probe)
	}
	if err != unix.EAGAIN && err != unix.EPERM {
		return nil // not caused by the limit; the store reports it if its own mlock fails
	}
	return result.Shortfall{
		Feature: "mlock",
		Reason:  fmt.Sprintf("needs %s, but ulimit -Hl is %s", human.Size(2*fileBytes), human.Size(limit.Max)),
		Remedy:  lockRemedy(limit.Max),
	}
}

// lockRemedy says what this user can do about a limit on locked memory that is too low.
func lockRemedy(limitBytes uint64) string {
	remedy := "run as root"
	// systemd sets the first variable for every service, and the second only for a user's session.
	isSystemService := os.Getenv("INVOCATION_ID") != "" && os.Getenv("XDG_RUNTIME_DIR") == ""
	if isSystemService {
		remedy = "raise LimitMEMLOCK"
	} else if os.Geteuid() == 0 {
		remedy = "grant CAP_IPC_LOCK"
	}
	const mib = 1 << 20
	if fileMiB := limitBytes / 2 / mib; fileMiB > 0 { // two files must fit
		remedy += ", or use " + human.Size(fileMiB*mib) + " log files"
	}
	return remedy
}
