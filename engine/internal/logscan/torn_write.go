package logscan

import (
	"bytes"
	"errors"

	"commitlab/engine/message"
)

// errTorn explains why a recovery scan stopped at a record that a power failure left partly
// written.
var errTorn = errors.New("the record is incomplete: a disk sector of its topic or properties was never written")

// CheckTorn returns an error if a power failure left an otherwise valid record partly written.
// It does not check a record that is known to be durable, or whose checksum covers all its bytes.
// end is the file position just past the record.
func (h *History) CheckTorn(rec *message.Record, end int64) error {
	durable := h.isDurable(rec.PhysicalOffset+int64(rec.Size), rec.StoreTimestamp)
	if !durable && !rec.CRCRequired && isTorn(rec, end) {
		return errTorn
	}
	return nil
}

// sectorBytes is the size of the blocks that a disk writes atomically.
const sectorBytes = 512

// isTorn reports whether a disk sector of a record's topic or properties was never written, which
// shows as zeros. The body checksum does not cover those fields, so it cannot detect this. end is
// the file position just past the record.
func isTorn(rec *message.Record, end int64) bool {
	// A record ends with the topic, the length of the properties, and the properties.
	const lengthBytes = 2
	propertiesPos := end - int64(len(rec.Properties))
	topicPos := propertiesPos - lengthBytes - int64(len(rec.Topic))
	if hasZeroSector(rec.Topic, topicPos) {
		return true
	}
	// RocketMQ may pad a record for light queues with zeros (apache/rocketmq#8350). Open must
	// reject such a record, not truncate it.
	return hasZeroSector(rec.Properties, propertiesPos) && !rec.UsesLightQueues()
}

// hasZeroSector splits b at disk sector boundaries and reports whether any piece is all zeros. pos
// is the file position at which b starts.
func hasZeroSector(b []byte, pos int64) bool {
	for len(b) > 0 {
		bytesToSectorEnd := sectorBytes - pos%sectorBytes
		n := min(bytesToSectorEnd, int64(len(b)))
		allZeros := len(bytes.TrimLeft(b[:n], "\x00")) == 0
		if allZeros {
			return true
		}
		b = b[n:]
		pos += n
	}
	return false
}
