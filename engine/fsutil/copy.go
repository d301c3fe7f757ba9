package fsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// CopyFile copies a file to a path that must not exist. The copy is sparse and is not synced.
func CopyFile(from, to string) (err error) {
	source, err := open(from, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	target, err := CreateNew(to)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	const blockBytes = 64 << 10
	block := make([]byte, min(info.Size(), blockBytes))
	for offset := int64(0); ; offset += int64(len(block)) {
		offset, err = NextData(source, offset, info.Size()) // skips holes
		if err != nil {
			return err
		}
		if offset >= info.Size() {
			return errors.Join(target.Truncate(info.Size()), target.Publish())
		}
		n, err := source.ReadAt(block, offset)
		if err == nil || err == io.EOF {
			data := bytes.TrimRight(block[:n], "\x00") // unwritten bytes read as zeros
			_, err = target.WriteAt(data, offset)
		}
		if err != nil {
			return fmt.Errorf("fsutil: copy %s: %w", from, WithFreeSpace(to, err))
		}
	}
}
