package mmap

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// DirectAlignment is the required alignment, in bytes, of the offset, length and buffer address of
// a direct read. It covers the block size of all common devices.
const DirectAlignment = 4096

// Aligned returns a zeroed buffer of n bytes whose address suits Region.Gather.
func Aligned(n int) []byte {
	b := make([]byte, n+DirectAlignment-1)
	address := uintptr(unsafe.Pointer(unsafe.SliceData(b)))
	// Unsigned negation gives the distance to the next aligned address, such as 96 for 4000.
	skip := int(-address % DirectAlignment)
	return b[skip : skip+n : skip+n]
}

// A Read is one request of Region.Gather, which fills the buffers in turn with the file's bytes
// from Off on.
type Read struct {
	Buffers [][]byte
	Off     int64
}

func (r *region) Gather(path string, reads []Read) error {
	for part := range slices.Chunk(reads, ConcurrentReads) {
		if err := r.readDirect(path, part); err != nil {
			return err
		}
	}
	return nil
}

// bytesWithinMapping returns the number of bytes of a read that lie within the mapping.
func (r *region) bytesWithinMapping(read Read) int {
	var n int64
	for _, p := range read.Buffers {
		n += int64(len(p))
	}
	return int(min(n, int64(len(r.mem))-read.Off))
}

// touchBuffers faults in the pages of the buffers. Btrfs takes no page fault during a direct read. It
// would read the rest through the page cache, with its read-ahead of 4 MiB.
func touchBuffers(reads []Read) {
	for _, read := range reads {
		for _, p := range read.Buffers {
			for i := 0; i < len(p); i += DirectAlignment {
				p[i] = 0
			}
		}
	}
}

// preadv performs a read with a blocking system call.
func preadv(fd int, read Read) (n int, err error) {
	err = retryInterrupted(func() (err error) {
		n, err = unix.Preadv(fd, read.Buffers, read.Off)
		return err
	})
	return n, err
}

// readDirect opens path with O_DIRECT, and performs between one and ConcurrentReads reads. It submits
// the reads together, and repeats any incomplete one with a blocking call.
func (r *region) readDirect(path string, reads []Read) error {
	// withFileRange keeps the region mapped during the reads. It validates only the first read's
	// range.
	first := reads[0]
	err := r.withFileRange("read directly", first.Off, int64(r.bytesWithinMapping(first)), func([]byte) error {
		fd, err := openDirect(path)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		touchBuffers(reads)
		bytesRead := readConcurrently(fd, reads)
		for i, read := range reads {
			want := r.bytesWithinMapping(read) // excludes any part past the end of the mapping
			if bytesRead[i] < want {
				// not submitted, or failed for a reason that preadv will report
				bytesRead[i], err = preadv(fd, read)
			}
			if bytesRead[i] >= want {
				continue
			}
			if err != nil {
				return err
			}
			return io.ErrUnexpectedEOF
		}
		return nil
	})
	if errors.Is(err, unix.EINVAL) { // the file system does not support direct I/O
		err = fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	return err
}

// ConcurrentReads is the number of reads that Gather has in flight.
const ConcurrentReads = 8
