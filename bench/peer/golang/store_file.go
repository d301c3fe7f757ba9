package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// fileStore is the simplest possible log: one growing file with a write buffer. Each record is
//
//	0..4 size of the body   4..8 CRC-32C of the body   8.. body
//
// There is no index, so every read starts at the beginning of the file.
type fileStore struct {
	file    *os.File
	buffer  *bufio.Writer
	head    [fileHeadBytes]byte
	durable bool
	stop    chan struct{}
	stopped chan error // receives the result of syncRegularly
}

const (
	fileHeadBytes   = 8
	fileBufferBytes = 64 << 10
	fileSyncEvery   = 500 * time.Millisecond // the same as in commitlab's engine
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// openFile verifies the records and truncates the file after the last valid one.
func openFile(s settings) (store, error) {
	file, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	f := &fileStore{
		file: file, buffer: bufio.NewWriterSize(file, fileBufferBytes), durable: s.durable,
		stop: make(chan struct{}), stopped: make(chan error, 1),
	}
	end := int64(0)
	err = f.read(1, endOfLog, func(body []byte) error {
		end += int64(fileHeadBytes + len(body))
		return nil
	})
	if size, seekErr := file.Seek(0, io.SeekEnd); err == nil && (seekErr != nil || size > end) {
		err = file.Truncate(end)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go func() { f.stopped <- f.syncRegularly() }()
	return f, nil
}

func (f *fileStore) syncRegularly() (err error) {
	for err == nil && !f.durable {
		select {
		case <-f.stop:
			return nil
		case <-time.After(fileSyncEvery):
			err = f.file.Sync()
		}
	}
	return err
}

func (f *fileStore) append(batch []record) error {
	for _, r := range batch {
		binary.BigEndian.PutUint32(f.head[:], uint32(len(r.body)))
		binary.BigEndian.PutUint32(f.head[4:], crc32.Checksum(r.body, castagnoli))
		_, _ = f.buffer.Write(f.head[:]) // the next write returns the same error
		if _, err := f.buffer.Write(r.body); err != nil {
			return err
		}
	}
	if f.durable {
		return errors.Join(f.flush(), f.file.Sync())
	}
	return nil
}

func (f *fileStore) flush() error { return f.buffer.Flush() }

// read treats an incomplete or corrupt record as the end of the log.
func (f *fileStore) read(from, to uint64, visit visitor) error {
	remaining, err := f.file.Seek(0, io.SeekEnd)
	in := bufio.NewReaderSize(io.NewSectionReader(f.file, 0, remaining), fileBufferBytes)
	var head [fileHeadBytes]byte
	var body []byte
	for position := uint64(1); err == nil && position < to && remaining >= fileHeadBytes; position++ {
		if _, err := io.ReadFull(in, head[:]); err != nil {
			return err
		}
		size := int64(binary.BigEndian.Uint32(head[:]))
		if remaining -= fileHeadBytes + size; remaining < 0 || size == 0 {
			break
		}
		body = slices.Grow(body[:0], int(size))[:size]
		if _, err = io.ReadFull(in, body); err != nil || crc32.Checksum(body, castagnoli) != binary.BigEndian.Uint32(head[4:]) {
			break
		}
		if position >= from {
			err = visit(body)
		}
	}
	return err
}

func (f *fileStore) Close() error {
	close(f.stop)
	return errors.Join(<-f.stopped, f.flush(), f.file.Close())
}
