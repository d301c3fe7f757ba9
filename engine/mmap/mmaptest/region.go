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
	bytes    []byte // the mapped part of file.mappedData
	writable bool
	unmapped bool
}

func (r *region) Bytes() []byte {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.unmapped {
		return nil
	}
	return r.bytes
}

// Sync simulates msync. It copies a range of the mapped memory to the real file, and to the
// contents that survive a simulated crash.
func (r *region) Sync(off, n int64) error {
	return r.withRange(off, n, func(mapped []byte) error {
		if r.writable {
			if _, err := r.file.osFile.WriteAt(mapped, off); err != nil {
				return err
			}
		}
		copy(r.file.syncedData[off:off+n], mapped)
		r.file.lengthSynced = true
		return nil
	})
}

func (r *region) SyncData(off, n int64) error { return r.Sync(off, n) }

func (r *region) WriteAt(p []byte, off int64) (written int, err error) {
	err = r.withRange(off, int64(len(p)), func(mapped []byte) (err error) {
		written, err = r.file.osFile.WriteAt(p, off)
		copy(mapped, p[:written])
		return err
	})
	return written, err
}

// ReadAt reads from the mapped memory, because a real mapping shares its pages with the page cache.
func (r *region) ReadAt(p []byte, off int64) (read int, err error) {
	err = r.withRange(off, int64(len(p)), func(mapped []byte) error {
		read = copy(p, mapped)
		return nil
	})
	return read, err
}

func (r *region) Gather(_ string, reads []mmap.Read) error {
	for _, read := range reads {
		for _, p := range read.Buffers {
			remainingBytes := max(int64(len(r.Bytes()))-read.Off, 0)
			if _, err := r.ReadAt(p[:min(int64(len(p)), remainingBytes)], read.Off); err != nil {
				return err
			}
			read.Off += int64(len(p))
		}
	}
	return nil
}

// StartWriteback does nothing, because it makes nothing durable.
func (r *region) StartWriteback(off, n int64) error { return r.withRange(off, n, noOp) }

// Resident always fails, because the simulation does not know which pages are in memory.
func (r *region) Resident(off, n int64) (bool, error) {
	return false, r.withRange(off, n, func([]byte) error { return errors.ErrUnsupported })
}

func (r *region) SetFile(*os.File) {}

func (r *region) Advise(off, n int64, _ mmap.Advice) error         { return r.withRange(off, n, noOp) }
func (r *region) Populate(off, n int64, _ mmap.PopulateMode) error { return r.withRange(off, n, noOp) }
func (r *region) Lock(off, n int64) error                          { return r.withRange(off, n, noOp) }
func (r *region) Unlock(off, n int64) error                        { return r.withRange(off, n, noOp) }

func noOp([]byte) error { return nil }

func (r *region) Unmap() error {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.unmapped {
		return mmap.ErrUnmapped
	}
	if err := r.detach(); err != nil {
		return err
	}
	r.unmapped = true
	return nil
}

// detach disconnects this simulated mapping from its file. All mappings of a file share the buffer
// file.mappedData. The last one to detach writes that buffer back, if any mapping was writable, and
// releases it. The caller holds memory.mu.
func (r *region) detach() error {
	f := r.file
	if f.mappingCount > 1 {
		f.mappingCount--
		return nil
	}
	if f.mayBeModified {
		if _, err := f.osFile.WriteAt(f.mappedData, 0); err != nil {
			return err
		}
	}
	// Overwrite the buffer, so that tests notice a use after Unmap.
	for i := range f.mappedData {
		f.mappedData[i] = unmappedByte
	}
	f.mappingCount = 0
	f.mappedData = nil
	f.mayBeModified = false
	return nil
}

// withRange validates a byte range of the simulated mapping and passes its bytes to the given
// function.
func (r *region) withRange(off, n int64, call func(mapped []byte) error) error {
	r.memory.mu.Lock()
	defer r.memory.mu.Unlock()
	if r.unmapped {
		return mmap.ErrUnmapped
	}
	length := int64(len(r.bytes))
	negative := off < 0 || n < 0
	if negative || off > length || n > length-off {
		return fmt.Errorf("%d bytes at offset %d: %w (mapping size %d bytes)", n, off, mmap.ErrRange, length)
	}
	return call(r.bytes[off : off+n])
}
