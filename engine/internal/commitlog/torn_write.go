package commitlog

import (
	"bytes"
	"errors"

	"commitlab/engine/message"
)

// errTorn explains why a recovery scan stopped at a record that a power failure left partly
// written.
var errTorn = errors.New("the record is incomplete: a disk sector of its topic or properties was never written")

// Torn returns an error if a power failure left an otherwise valid record partly written. Records
// that are known to be durable are not checked. end is the file position just past the record.
func (h *History) Torn(rec *message.Record, end int64) error {
	if !h.covers(rec.PhysicalOffset+int64(rec.Size), rec.StoreTimestamp) && torn(rec, end) {
		return errTorn
	}
	return nil
}

// sectorBytes is the size of the blocks that a disk writes atomically.
const sectorBytes = 512

// torn reports whether a disk sector of a record's topic or properties was never written, which
// shows as zeros. The body checksum does not cover those fields, so it cannot detect this. end is
// the file position just past the record.
func torn(rec *message.Record, end int64) bool {
	const lengthBytes = 2 // the field between the topic and the properties
	propertiesPos := end - int64(len(rec.Properties))
	topicPos := propertiesPos - lengthBytes - int64(len(rec.Topic))
	if emptySector(rec.Topic, topicPos) {
		return true
	}
	// Padding may be zeros. Finding it is slower, so that check comes second.
	return emptySector(rec.Properties, propertiesPos) && emptySector(rec.Properties.WithoutPadding(), propertiesPos)
}

// emptySector splits b at disk sector boundaries and reports whether any piece is all zeros. pos is
// the file position at which b starts.
func emptySector(b []byte, pos int64) bool {
	for len(b) > 0 {
		n := min(sectorBytes-pos%sectorBytes, int64(len(b)))
		if len(bytes.TrimLeft(b[:n], "\x00")) == 0 {
			return true
		}
		b = b[n:]
		pos += n
	}
	return false
}
