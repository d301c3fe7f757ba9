package disk

import (
	"fmt"
	"os"
	"strconv"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"commitlab/bench/result"
)

const fuseDevice = "/dev/fuse"

// mountFUSE creates a FUSE file system whose root is a regular file. The mount has no mount point,
// so it ends when its last user has gone. The caller must close both results.
func mountFUSE() (connection *os.File, mountFD int, err error) {
	fd, err := unix.Open(fuseDevice, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, 0, fmt.Errorf("open %s: %w", fuseDevice, err)
	}
	mountFD, err = mountConnection(fd)
	if err != nil {
		unix.Close(fd)
		return nil, 0, fmt.Errorf("mount a FUSE file system: %w", err)
	}
	return os.NewFile(uintptr(fd), fuseDevice), mountFD, nil
}

// mountConnection creates a mount without a mount point for the FUSE connection fd.
func mountConnection(fd int) (mountFD int, err error) {
	config, err := unix.Fsopen("fuse", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return 0, err
	}
	defer unix.Close(config)
	for key, value := range map[string]string{
		"fd":       strconv.Itoa(fd),
		"rootmode": strconv.FormatInt(unix.S_IFREG, 8), // the mount is a single regular file
		"user_id":  strconv.Itoa(os.Geteuid()),
		"group_id": strconv.Itoa(os.Getegid()),
	} {
		if err := unix.FsconfigSetString(config, key, value); err != nil {
			return 0, fmt.Errorf("%s=%s: %w", key, value, err)
		}
	}
	// Kernel threads need access to the file. Other users cannot reach it, because it has no path.
	if err := unix.FsconfigSetFlag(config, "allow_other"); err != nil {
		return 0, err
	}
	if err := unix.FsconfigCreate(config); err != nil {
		return 0, err
	}
	return unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, 0)
}

// The FUSE operations that the emulator handles. All others get ENOSYS, which the kernel treats as
// success for a sync or a close.
const (
	opForget      = 2
	opGetattr     = 3
	opOpen        = 14
	opRead        = 15
	opWrite       = 16
	opInit        = 26
	opInterrupt   = 36
	opBatchForget = 42
)

// initOut is the answer to the kernel's first request.
var initOut = fuse.InitOut{
	Major: 7, Minor: 31,
	// Without asynchronous direct I/O, the loop device would have one request in flight.
	Flags:    fuse.CAP_ASYNC_DIO | fuse.CAP_BIG_WRITES | fuse.CAP_MAX_PAGES,
	MaxWrite: result.MaxRequestBytes,
	// Neither the size nor the number of the loop device's requests reaches these limits.
	MaxPages: 256, MaxBackground: 1024, CongestionThreshold: 1024,
}

// noError is the error number of a successful answer.
const noError unix.Errno = 0

// reply answers a request with a body, or with an error number.
func reply(requestID uint64, errno unix.Errno, body []byte) error {
	header := fuse.OutHeader{Unique: requestID, Status: -int32(errno)} // FUSE expects it negated
	header.Length = uint32(int(unsafe.Sizeof(header)) + len(body))
	_, err := unix.Writev(connectionFD, [][]byte{encode(&header), body})
	if err != nil && err != unix.ENOENT { // ENOENT: the kernel no longer waits for the answer
		return fmt.Errorf("answer a FUSE request: %w", err)
	}
	return nil
}

// encode returns the bytes of a FUSE struct, without copying them.
func encode[T any](message *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(message)), unsafe.Sizeof(*message))
}

// decode returns the message at the start of a request, and the bytes after it.
func decode[T any](request []byte) (message T, rest []byte) {
	n := copy(encode(&message), request)
	return message, request[n:]
}
