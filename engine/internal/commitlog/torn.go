package commitlog

import (
	"bytes"
	"errors"

	"commitlab/engine/message"
)

// errTorn is the reason of a record that torn reports.
var errTorn = errors.New("a sector of topic or properties was never written")

// Torn returns an error for a valid record that is not known to be durable and that a power cut
// has left incomplete. b is its bytes, and end is the position of its end within its file.
func (h *History) Torn(rec *message.Record, b []byte, end int64) error {
	if !h.Covers(rec.PhysicalOffset+int64(rec.Size), rec.StoreTimestamp) && (torn(rec, end) || h.Reused && !whole(b)) {
		return errTorn
	}
	return nil
}

// whole reports whether a record is valid by a checksum over all of it. In a recycled
// file a sector that was never written has older bytes, and nothing else distinguishes
// them from those of the record.
func whole(record []byte) bool {
	_, kind, _ := message.Check(record, message.CheckOptions{Checksum: message.ChecksumRecord})
	return kind == message.KindRecord
}

// sectorBytes is the unit that a disk writes whole or not at all.
const sectorBytes = 512

// torn reports whether a sector's share of the topic or the properties of a
// record is all zeros: those no checksum protects, unless the record has one of
// its own, and a power cut may have taken them alone. end is the position of the
// record's end within its file.
func torn(rec *message.Record, end int64) bool {
	properties := end - int64(len(rec.Properties))
	const lengthBytes = 2
	topic := properties - lengthBytes - int64(len(rec.Topic))
	return emptySector(rec.Topic, topic) ||
		emptySector(rec.Properties, properties) && emptySector(rec.Properties.WithoutPadding(), properties)
}

// emptySector reports whether b, at position pos, has only zeros in one of
// the sectors that it touches.
func emptySector(b []byte, pos int64) bool {
	for len(b) > 0 {
		n := min(sectorBytes-pos%sectorBytes, int64(len(b)))
		if len(bytes.TrimLeft(b[:n], "\x00")) == 0 {
			return true
		}
		b, pos = b[n:], pos+n
	}
	return false
}
