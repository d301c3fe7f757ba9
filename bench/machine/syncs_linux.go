package machine

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A store's own count of its syncs cannot show that they have stopped reaching the kernel, and the
// device counts those of all files. A seccomp filter therefore reports each sync to this process,
// which lets it continue. That needs Linux 5.7 and no privileges, and delays each sync by a wake-up.

// logDirectory is part of the path of each commit log file.
const logDirectory = "/commitlog/"

// CountSyncs counts the syncs of the commit log in the processes that the calling thread starts from
// now on. The thread must be locked, and must end with its goroutine. Call stop when those processes
// have ended. If the kernel refuses, the count stays unknown.
func (m *Meter) CountSyncs() (stop func()) {
	listener, ok := reportSyncs()
	if !ok {
		return func() {}
	}
	m.countsSyncs.Store(true)
	stopped := make(chan struct{})
	var listening sync.WaitGroup
	listening.Go(func() {
		defer unix.Close(listener)
		const timeoutMs = 100
		for {
			select {
			case <-stopped:
				return
			default:
			}
			fds := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
			if _, err := unix.Poll(fds, timeoutMs); err == nil && fds[0].Revents&unix.POLLIN != 0 && passSync(listener) {
				m.logSyncs.Add(1)
			}
		}
	})
	return func() {
		close(stopped)
		listening.Wait()
	}
}

// reportSyncs installs the filter on the calling thread, and returns the descriptor of its reports.
func reportSyncs() (listener int, ok bool) {
	const jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 3},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_MSYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != nil {
		return 0, false
	}
	// SPEC_ALLOW keeps older kernels from slowing the store down with mitigations. TSYNC_ESRCH has no
	// effect here, but kernels that cannot let a call continue reject it.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW |
		unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	return int(fd), errno == 0
}

// A syncReport is the kernel's struct seccomp_notif, and a syncAnswer its seccomp_notif_resp.
type (
	syncReport struct {
		id        uint64
		thread, _ uint32
		call      int32
		_         [12]byte
		args      [6]uint64
	}
	syncAnswer struct {
		id    uint64
		_     [12]byte
		flags uint32
	}
)

// passSync lets the next reported call continue, and reports whether it syncs a file of the log.
func passSync(listener int) (ofLog bool) {
	ioctl := func(request uintptr, arg unsafe.Pointer) bool {
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(arg))
		return errno == 0 // fails if a signal has interrupted the call, which is then reported again
	}
	var r syncReport
	if !ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&r)) {
		return false
	}
	thread := int(r.thread)
	if r.call != unix.SYS_MSYNC { // the descriptor may be closed after the call
		path, _ := os.Readlink("/proc/" + strconv.Itoa(thread) + "/fd/" + strconv.Itoa(int(r.args[0])))
		ofLog = strings.Contains(path, logDirectory)
	}
	answer := syncAnswer{id: r.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	if !ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&answer)) {
		return false
	}
	return ofLog || r.call == unix.SYS_MSYNC && r.args[2]&unix.MS_SYNC != 0 && mapsLog(thread, uintptr(r.args[0]))
}

// mapsLog reports whether a thread has a file of the log mapped at an address.
func mapsLog(thread int, address uintptr) bool {
	process, err := procfs.NewProc(thread)
	if err != nil {
		return false
	}
	mappings, _ := process.ProcMaps() // none if it has ended
	return slices.ContainsFunc(mappings, func(m *procfs.ProcMap) bool {
		return m.StartAddr <= address && address < m.EndAddr && strings.Contains(m.Pathname, logDirectory)
	})
}
