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
	source, err := open(from, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe must not block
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
		if offset >= info.Size() { // done; Truncate adds any zeros at the end, which were skipped
			return errors.Join(target.Truncate(info.Size()), target.Publish())
		}
		if err := copyBlock(source, target.File, block, offset); err != nil {
			return fmt.Errorf("fsutil: copy %s: %w", from, WithFreeSpace(to, err))
		}
	}
}

// copyBlock copies up to len(buffer) bytes at an offset of source to the same offset of target. It
// omits trailing zeros, because unwritten bytes read as zeros anyway.
func copyBlock(source, target *os.File, buffer []byte, offset int64) error {
	n, err := source.ReadAt(buffer, offset)
	if err != nil && err != io.EOF {
		return err
	}
	_, err = target.WriteAt(bytes.TrimRight(buffer[:n], "\x00"), offset)
	return err
}
