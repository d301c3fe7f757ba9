package mmaptest

import (
	"errors"
	"fmt"
	"os"

	"commitlab/engine/mmap"
)

// unmappedByte is the value that fills a simulated mapping after it is unmapped, so that tests
// notice any later use.
const unmappedByte = 0xDE

// region is a simulated mapping of a file. Its mutable fields are guarded by memory.mu. Its errors
// omit the operation and the file name, because the Faults wrapper adds them.
type region struct {
	memory   *memory
	file     *file
	bytes    []byte // the mapped part of file.live, or zeros after ReplaceWithZeros
	writable bool
	closed   error // nil, mmap.ErrReplaced or mmap.ErrUnmapped
}

func (r *region) Bytes() []byte {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.closed == mmap.ErrUnmapped {
		return nil
	}
	return r.bytes
}

func (r *region) Sync(off, n int64) error {
	return r.do(off, n, func(live []byte) error {
		if r.writable {
			if _, err := r.file.disk.WriteAt(live, off); err != nil {
				return err
			}
		}
		copy(r.file.durable[off:off+n], live)
		r.file.sized = true
		return nil
	})
}

func (r *region) SyncData(off, n int64) error { return r.Sync(off, n) }

func (r *region) WriteAt(p []byte, off int64) (written int, err error) {
	err = r.do(off, int64(len(p)), func(live []byte) (err error) {
		written, err = r.file.disk.WriteAt(p, off)
		copy(live, p[:written])
		return err
	})
	return written, err
}

// ReadAt reads from the mapped memory, because a real mapping shares its pages with the page cache.
func (r *region) ReadAt(p []byte, off int64) (read int, err error) {
	err = r.do(off, int64(len(p)), func(live []byte) error {
		read = copy(p, live)
		return nil
	})
	return read, err
}

func (r *region) ReadDirect(_ string, p []byte, off int64) (int, error) {
	remaining := max(int64(len(r.Bytes()))-off, 0)
	return r.ReadAt(p[:min(int64(len(p)), remaining)], off)
}

func (r *region) Gather(path string, reads []mmap.Read) error {
	for _, read := range reads {
		for _, p := range read.Buffers {
			if _, err := r.ReadDirect(path, p, read.Off); err != nil {
				return err
			}
			read.Off += int64(len(p))
		}
	}
	return nil
}

// StartWriteback does nothing, because it makes nothing durable.
func (r *region) StartWriteback(off, n int64) error { return r.do(off, n, nothing) }

func (r *region) Resident(off, n int64) (bool, error) {
	return false, r.do(off, n, func([]byte) error { return errors.ErrUnsupported })
}

func (r *region) SetFile(*os.File) {}

func (r *region) Advise(off, n int64, _ mmap.Advice) error         { return r.do(off, n, nothing) }
func (r *region) Populate(off, n int64, _ mmap.PopulateMode) error { return r.do(off, n, nothing) }
func (r *region) Lock(off, n int64) error                          { return r.do(off, n, nothing) }
func (r *region) Unlock(off, n int64) error                        { return r.do(off, n, nothing) }

func nothing([]byte) error { return nil }

func (r *region) ReplaceWithZeros() error {
	return r.do(0, 0, func([]byte) error {
		r.file.exposed = true
		if err := r.detach(); err != nil {
			return err
		}
		r.bytes = make([]byte, len(r.bytes))
		r.closed = mmap.ErrReplaced
		return nil
	})
}

func (r *region) Unmap() error {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.closed == mmap.ErrUnmapped {
		return r.closed
	}
	if r.closed == nil {
		if err := r.detach(); err != nil {
			return err
		}
	}
	r.closed = mmap.ErrUnmapped
	return nil
}

// detach disconnects this simulated mapping from its file. If it was the file's last mapping, the
// memory is written back to the file. The memory is then filled with unmappedByte, unless readers
// may still be using it after ReplaceWithZeros. The caller holds mu.
func (r *region) detach() error {
	f := r.file
	if f.mappings > 1 {
		f.mappings--
		return nil
	}
	if r.writable {
		if _, err := f.disk.WriteAt(f.live, 0); err != nil {
			return err
		}
	}
	if !f.exposed {
		for i := range f.live {
			f.live[i] = unmappedByte
		}
	}
	f.mappings = 0
	f.live = nil
	f.exposed = false
	return nil
}

// do validates a byte range of the simulated mapping and passes its bytes to the given function.
func (r *region) do(off, n int64, call func(live []byte) error) error {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.closed != nil {
		return r.closed
	}
	length := int64(len(r.bytes))
	negative := off < 0 || n < 0
	if negative || off > length || n > length-off {
		return fmt.Errorf("%d bytes at offset %d: %w (mapping size %d bytes)", n, off, mmap.ErrRange, length)
	}
	return call(r.bytes[off : off+n])
}
