package retention

import (
	"math/bits"

	"commitlab/engine/internal/storedir"
)

const (
	// StandardFileBytes is RocketMQ's size of a commit log file.
	StandardFileBytes = 1 << 30
	// MinLogFiles is the number of commit log files for which a limit or a disk must have room.
	// Only a full file can be deleted, and the next one is being written by then.
	MinLogFiles = 2
)

// DefaultFileBytes returns the file size for a log that may take room bytes. The size is normally
// an eighth of the room. It grows to at most a quarter if a record of recordBytes needs that. It is
// then clamped to [storedir.MinLogFileBytes, StandardFileBytes] and rounded down to a power of two.
func DefaultFileBytes(room, recordBytes int64) int64 {
	// The factor 2 lets the record still fit after the size is rounded down.
	sizeForRecords := min(2*recordBytes, room/4)
	size := max(room/8, sizeForRecords, storedir.MinLogFileBytes)
	size = min(size, StandardFileBytes)
	return 1 << (bits.Len64(uint64(size)) - 1) // rounded down to a power of two
}
