package measure

import (
	"fmt"
	"os"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// readProcess reads getrusage(RUSAGE_SELF), /proc/self/statm and /proc/self/io.
func readProcess() process {
	var use unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &use) != nil {
		return process{}
	}
	p := process{cpu: time.Duration(use.Utime.Nano() + use.Stime.Nano()), minor: use.Minflt, major: use.Majflt, ok: true}
	if self, err := procfs.Self(); err == nil {
		if pages, err := self.Statm(); err == nil {
			p.memory = int64(pages.Resident-pages.Shared) * int64(os.Getpagesize())
		}
		if io, err := self.IO(); err == nil {
			p.written, p.hasWritten = int64(io.WriteBytes)-io.CancelledWriteBytes, true
			p.read = int64(io.ReadBytes)
		}
	}
	return p
}

// readDevice reads the I/O statistics of the block device that holds path. The seventh field is the
// number of sectors written, always in units of 512 bytes.
func readDevice(path string) device {
	var file unix.Stat_t
	if unix.Stat(path, &file) != nil {
		return device{}
	}
	text, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(file.Dev), unix.Minor(file.Dev)))
	if err != nil {
		return device{}
	}
	var other, sectors int64
	_, err = fmt.Sscan(string(text), &other, &other, &other, &other, &other, &other, &sectors)
	return device{written: sectors * 512, ok: err == nil}
}
