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
	for at := int64(0); ; at += int64(len(block)) {
		at, err = NextData(source, at, info.Size())
		if err != nil {
			return err
		}
		if at >= info.Size() {
			return errors.Join(target.Truncate(info.Size()), target.Publish())
		}
		n, err := source.ReadAt(block, at)
		if err == nil || err == io.EOF {
			_, err = target.WriteAt(bytes.TrimRight(block[:n], "\x00"), at)
		}
		if err != nil {
			return fmt.Errorf("fsutil: copy %s: %w", from, WithFreeSpace(to, err))
		}
	}
}
