package logio

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// A Span is a part of the commit log that is in memory and to which the caller holds a reference.
type Span struct {
	from     int64 // log offset
	bytes    []byte
	checksum message.Checksum // to verify for its records
}

// Span returns the Span for bytes that start at a log offset.
func (r *Reader) Span(from int64, bytes []byte) Span {
	return Span{from, bytes, r.log.ChecksumAt(from)}
}

// Read decodes the record at a log offset into rec and returns its bytes, or nil if the span holds
// no valid record there. The caller must guard against memory faults.
func (s Span) Read(rec *message.Record, offset int64) []byte {
	if offset < s.from || offset-s.from >= int64(len(s.bytes)) {
		return nil
	}
	rest := s.bytes[offset-s.from:]
	if commitlog.Decode(rec, rest, offset, s.checksum) != nil {
		return nil
	}
	return rest[:rec.Size:rec.Size]
}
