package others

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
)

const zeroAheadBytes = 1 << 20

// A groupFile holds the records of a fileLog, and lets concurrent writers share one write and sync
// (group commit). The first writer of a group writes it, as soon as the previous group is durable.
type groupFile struct {
	mu      sync.Mutex // guards the following two fields
	open    *group     // the group that new records join, or nil
	records []byte     // of open

	writing sync.Mutex // guards the following fields
	file    *os.File
	buffer  []byte // the records being written
	end     int64  // of the records in the file
	size    int64  // of the file
}

// A group is the appends that share a sync.
type group struct {
	done chan struct{} // closed when err is set
	err  error
}

func openGroupFile(dir string) (*groupFile, error) {
	file, err := os.OpenFile(filepath.Join(dir, "log"), os.O_WRONLY|os.O_CREATE|syscall.O_DSYNC, 0o666)
	return &groupFile{file: file}, err
}

// append returns when the body is durable. It is safe for concurrent use.
func (f *groupFile) append(body []byte) error {
	checksum := crc32.Checksum(body, castagnoli)
	f.mu.Lock()
	first := f.open == nil
	if first {
		f.open = &group{done: make(chan struct{})}
	}
	g := f.open
	f.records = binary.BigEndian.AppendUint32(f.records, uint32(len(body)))
	f.records = binary.BigEndian.AppendUint32(f.records, checksum)
	f.records = append(f.records, body...)
	f.mu.Unlock()

	if first {
		f.writing.Lock()
		f.closeGroup()
		g.err = f.write()
		close(g.done)
		f.writing.Unlock()
	}
	<-g.done
	return g.err
}

// closeGroup moves the records of the open group to the buffer. It first yields until no more
// arrive, so that the writers of the previous group can join.
func (f *groupFile) closeGroup() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for seen := 0; seen < len(f.records); {
		seen = len(f.records)
		f.mu.Unlock()
		runtime.Gosched()
		f.mu.Lock()
	}
	f.open, f.records, f.buffer = nil, f.buffer[:0], f.records
}

// write makes the buffer durable. If that extends the file, it also writes zeros ahead, as the
// engine does, so that the next groups need not sync the file's metadata.
func (f *groupFile) write() error {
	offset := f.end
	f.end += int64(len(f.buffer))
	if f.end > f.size {
		f.buffer = append(f.buffer, make([]byte, zeroAheadBytes)...)
		f.size = f.end + zeroAheadBytes
	}
	_, err := f.file.WriteAt(f.buffer, offset) // syncs, because of O_DSYNC
	return err
}
