package message

import (
	"encoding/binary"
	"fmt"
	"net/netip"
)

// OffsetID returns RocketMQ's offset message ID for a record. The ID is the store host's address (4
// or 16 bytes), its port (4 bytes) and the physical offset (8 bytes) in upper-case hexadecimal, so
// it has 32 or 56 characters.
func OffsetID(storeHost netip.AddrPort, physicalOffset int64) string {
	var raw [hostBytes6 + logOffsetBytes]byte
	n := putHost(raw[:], storeHost)
	binary.BigEndian.PutUint64(raw[n:], uint64(physicalOffset))
	return fmt.Sprintf("%X", raw[:n+logOffsetBytes])
}
