package fsutil

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// ReadAheadSettings describes how Linux reads from a disk. The zero value means that this is unknown.
type ReadAheadSettings struct {
	WindowBytes int64 // how much a page fault reads ahead
	// WillNeedBytes is the length to which an MADV_WILLNEED is shortened. That is the larger of the
	// window and the disk's largest request.
	WillNeedBytes int64
}

// ReadAheadOf returns the settings of the disk that holds path. They are unknown if the file system
// does not name a block device, as Btrfs and overlayfs do not.
func ReadAheadOf(path string) ReadAheadSettings {
	device, _, err := DeviceAndSize(path)
	if err != nil {
		return ReadAheadSettings{}
	}
	return readAheadOfDevice(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device)))
}

// readAheadOfDevice reads the settings from the sysfs directory of a disk or partition.
func readAheadOfDevice(deviceDir string) ReadAheadSettings {
	if _, err := os.Stat(deviceDir + "/partition"); err == nil {
		deviceDir += "/.." // the kernel resolves this after the symbolic link, which gives the disk
	}
	var bytes [2]int64
	for i, setting := range [...]string{"read_ahead_kb", "max_sectors_kb"} {
		text, err := os.ReadFile(deviceDir + "/queue/" + setting)
		if err != nil {
			return ReadAheadSettings{}
		}
		kib, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			return ReadAheadSettings{}
		}
		bytes[i] = kib << 10
	}
	return ReadAheadSettings{WindowBytes: bytes[0], WillNeedBytes: max(bytes[0], bytes[1])}
}
