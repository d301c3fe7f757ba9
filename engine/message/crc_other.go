//go:build !amd64

package message

import "hash/crc32"

// updateCRC returns the CRC-32 of some bytes whose own is crc, followed by b.
func updateCRC(crc uint32, b []byte) uint32 { return crc32.Update(crc, crc32.IEEETable, b) }

// copyAndSum copies src to dst, which is at least as long, and returns the CRC-32 of the copy.
func copyAndSum(dst, src, _ []byte) uint32 { return crc32.ChecksumIEEE(dst[:copy(dst, src)]) }
