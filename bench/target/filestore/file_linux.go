package filestore

import (
	"os"

	"golang.org/x/sys/unix"
)

// prepare reserves the blocks of a new file. It also turns read-ahead off, because the records of a
// queue are not adjacent. The log works without either.
func prepare(file *os.File, size int64) {
	_ = unix.Fallocate(int(file.Fd()), 0, 0, size)
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_RANDOM)
}

// startWriteBack starts to write the dirty pages among the first n bytes. The next sync reports any
// error.
func startWriteBack(file *os.File, n int64) {
	_ = unix.SyncFileRange(int(file.Fd()), 0, n, unix.SYNC_FILE_RANGE_WRITE)
}

func syncData(file *os.File) error {
	return os.NewSyscallError("fdatasync", unix.Fdatasync(int(file.Fd())))
}
