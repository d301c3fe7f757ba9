package commitlog

import (
	"bytes"
	"errors"

	"commitlab/engine/message"
)

// errTorn is the Run.Reason for a record that a power failure left partly written.
var errTorn = errors.New("the record is incomplete: a disk sector of its topic or properties was never written")

// Torn returns an error if a record that passed validation is not known to be durable and was only
// partly written before a power failure. b holds the record's bytes, and end is the position in its
// file at which it ends.
func (h *History) Torn(rec *message.Record, b []byte, end int64) error {
	if !h.covers(rec.PhysicalOffset+int64(rec.Size), rec.StoreTimestamp) && (torn(rec, end) || h.Reused && !whole(b)) {
		return errTorn
	}
	return nil
}

// whole reports whether a record passes the whole-record checksum. In a recycled file an unwritten
// sector holds old data rather than zeros, so only that checksum can detect it.
func whole(record []byte) bool {
	_, kind, _ := message.Check(record, message.CheckOptions{Checksum: message.ChecksumRecord})
	return kind == message.KindRecord
}

// sectorBytes is the size of the blocks that a disk writes atomically.
const sectorBytes = 512

// torn reports whether the part of a record's topic or properties in some disk sector is all zeros.
// The body checksum does not cover those fields, so a power failure could lose them unnoticed. end
// is the position in the file at which the record ends.
func torn(rec *message.Record, end int64) bool {
	properties := end - int64(len(rec.Properties))
	const lengthBytes = 2
	topic := properties - lengthBytes - int64(len(rec.Topic))
	return emptySector(rec.Topic, topic) ||
		emptySector(rec.Properties, properties) && emptySector(rec.Properties.WithoutPadding(), properties)
}

// emptySector reports whether b, which starts at the file position pos, has only zeros within any
// one of the sectors that it overlaps.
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
