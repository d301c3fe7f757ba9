package mmap

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"unsafe"
)

// LoadUint32BE atomically reads the big-endian uint32 at b[off]. If it observes a value written by
// StoreUint32BE, all writes made before that call are visible too. It panics if the value does not
// lie within b or its address is not a multiple of 4. The slice returned by Region.Bytes is
// page-aligned.
func LoadUint32BE(b []byte, off int) uint32 {
	return convertBigEndian(atomic.LoadUint32(word32(b, off)))
}

// StoreUint32BE atomically writes v to b[off] in big-endian byte order. See LoadUint32BE for the
// ordering guarantee and the alignment requirement.
func StoreUint32BE(b []byte, off int, v uint32) {
	atomic.StoreUint32(word32(b, off), convertBigEndian(v))
}

// word32 returns a pointer to the four bytes at b[off]. It panics if they are not aligned.
func word32(b []byte, off int) *uint32 {
	p := unsafe.Pointer(unsafe.SliceData(b[off : off+4]))
	if uintptr(p)%4 != 0 {
		panic(fmt.Sprintf("mmap: atomic access at offset %d is not aligned to 4 bytes", off))
	}
	return (*uint32)(p)
}

// convertBigEndian converts between native and big-endian byte order, in either direction.
func convertBigEndian(v uint32) uint32 {
	var w [4]byte
	binary.BigEndian.PutUint32(w[:], v)
	return binary.NativeEndian.Uint32(w[:])
}
