package message

import (
	"encoding/binary"
	"net/netip"
)

// A Record is a message as stored in the commit log, including the fields that the store assigns.
// See [Message] for the fields that the two types share.
//
// Topic, Body and Properties point into the bytes from which the record was decoded. They are valid
// only as long as those bytes are, so copy them to keep them longer. Appending to them is safe,
// because they have no spare capacity.
type Record struct {
	Size           int // size of the whole record in bytes
	Version        Version
	BodyCRC        uint32 // body checksum as stored; Decode does not verify it
	QueueID        int32
	Flag           int32
	QueueOffset    int64 // position in the consume queue
	PhysicalOffset int64 // position in the commit log
	SysFlag        int32
	BornTimestamp  int64 // Unix time in milliseconds
	BornHost       netip.AddrPort
	StoreTimestamp int64 // Unix time in milliseconds
	StoreHost      netip.AddrPort
	ReconsumeTimes int32
	PreparedOffset int64
	Topic          Topic
	Body           []byte
	Properties     Properties
	// CRCRequired says that the record was written with Limits.AppendCRC. Properties then omits the
	// record CRC.
	CRCRequired bool
}

// Decode parses the record at the start of b and ignores any bytes after it. Unlike [Check], it
// verifies neither the checksums nor the physical offset. It allocates only if it fails.
//
// The error is a *CheckError. A blank record fails with DefectMagic.
func Decode(b []byte) (r Record, err error) {
	err = DecodeInto(&r, b)
	return r, err
}

// DecodeInto is like [Decode] but fills in r, which avoids copying a large struct in a hot loop.
// After an error the contents of r are undefined.
func DecodeInto(r *Record, b []byte) error {
	if _, _, err := RecordSize(b); err != nil {
		return err
	}
	end, fault := r.parse(b)
	if fault != nil {
		return fault
	}
	if end != r.Size {
		return newCheckError(DefectLength, int64(r.Size), int64(end))
	}
	return nil
}

// Message returns the message from which the record was created. The topic is copied, but Body and
// Properties share their bytes with the record.
//
// A message that was delayed still has [PropertyDelay]. To forward it without another delay, remove
// that with [Properties.Delete].
func (r *Record) Message() Message {
	return Message{
		Topic:          r.Topic.String(),
		QueueID:        r.QueueID,
		Flag:           r.Flag,
		SysFlag:        r.SysFlag,
		BornTimestamp:  r.BornTimestamp,
		BornHost:       r.BornHost,
		StoreHost:      r.StoreHost,
		ReconsumeTimes: r.ReconsumeTimes,
		PreparedOffset: r.PreparedOffset,
		Properties:     r.Properties,
		Body:           r.Body,
	}
}

// readHost decodes the address and port at the start of b, and returns the bytes after them.
func readHost(b []byte, v6 bool) (host netip.AddrPort, rest []byte) {
	if !v6 {
		return hostV4((*[hostBytes4]byte)(b)), b[hostBytes4:]
	}
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(b)), binary.BigEndian.Uint16(b[18:])), b[hostBytes6:]
}

// hostV4 decodes an IPv4 address and a port. A port occupies 4 bytes, of which the last two are used.
func hostV4(b *[hostBytes4]byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[:])), binary.BigEndian.Uint16(b[6:]))
}

// These describe a record with two IPv4 hosts, which is the shortest kind.
const (
	offStoreTimestamp4 = offBornHost + hostBytes4
	offStoreHost4      = offStoreTimestamp4 + timestampBytes
	offBody4           = offStoreHost4 + hostBytes4 + afterHostsBytes
)

// parse decodes the record at the start of b into r. The caller must already have checked the
// header with RecordSize. parse returns the offset in b at which the last field ends. If that
// differs from r.Size, the record is corrupt.
//
// As in RocketMQ, every field must lie within b, and the body may not exceed the record size.
func (r *Record) parse(b []byte) (end int, fault *CheckError) {
	be := binary.BigEndian
	if len(b) < offBody4 {
		return 0, headFault(b)
	}
	head := (*[offBody4]byte)(b) // which needs no bounds checks
	size := int(int32(be.Uint32(head[offSize:])))
	version, known := versionOf(be.Uint32(head[offMagic:]))
	sysFlag := int32(be.Uint32(head[offSysFlag:]))
	if !known || size < offBody4 {
		return 0, headFault(b)
	}
	r.Size, r.Version, r.SysFlag = size, version, sysFlag
	r.BodyCRC = be.Uint32(head[offBodyCRC:])
	r.QueueID = int32(be.Uint32(head[offQueueID:]))
	r.Flag = int32(be.Uint32(head[offFlag:]))
	r.QueueOffset = int64(be.Uint64(head[offQueueOffset:]))
	r.PhysicalOffset = int64(be.Uint64(head[offPhysicalOffset:]))
	r.BornTimestamp = int64(be.Uint64(head[offBornTimestamp:]))
	bodyStart := offBody4
	afterHosts := (*[afterHostsBytes]byte)(head[offBody4-afterHostsBytes:])
	if sysFlag&(FlagBornHostV6|FlagStoreHostV6) == 0 {
		r.BornHost = hostV4((*[hostBytes4]byte)(head[offBornHost:]))
		r.StoreTimestamp = int64(be.Uint64(head[offStoreTimestamp4:]))
		r.StoreHost = hostV4((*[hostBytes4]byte)(head[offStoreHost4:]))
	} else {
		if bodyStart = bytesBeforeBody(sysFlag); min(len(b), size) < bodyStart {
			return 0, headFault(b)
		}
		afterHosts = (*[afterHostsBytes]byte)(r.parseHosts(b[offBornHost:]))
	}
	r.ReconsumeTimes = int32(be.Uint32(afterHosts[:]))
	r.PreparedOffset = int64(be.Uint64(afterHosts[reconsumeTimesBytes:]))

	// The body, the topic and the properties follow, each preceded by its length.
	bodyBytes := int(int32(be.Uint32(afterHosts[afterHostsBytes-bodyLenBytes:])))
	if room := min(len(b)-bodyStart, size); uint(bodyBytes) > uint(room) {
		return 0, newFieldError("body length", bodyBytes, room)
	}
	end = bodyStart + bodyBytes
	r.Body = b[bodyStart:end:end]
	topicLenBytes := version.topicLenBytes()
	if len(b)-end < topicLenBytes {
		return 0, newFieldError("topic length", len(b)-end, topicLenBytes)
	}
	topicBytes := int(int8(b[end])) // the lengths are signed
	if topicLenBytes == 2 {
		topicBytes = topicBytes<<8 | int(b[end+1])
	}
	topicStart := end + topicLenBytes
	if room := len(b) - topicStart; uint(topicBytes) > uint(room) {
		return 0, newFieldError("topic length", topicBytes, room)
	}
	end = topicStart + topicBytes
	r.Topic = b[topicStart:end:end]

	if len(b)-end < propertiesLenBytes {
		return 0, newFieldError("properties length", len(b)-end, propertiesLenBytes)
	}
	propertiesBytes := int(int8(b[end]))<<8 | int(b[end+1])
	propertiesStart := end + propertiesLenBytes
	if room := len(b) - propertiesStart; uint(propertiesBytes) > uint(room) {
		return 0, newFieldError("properties length", propertiesBytes, room)
	}
	end = propertiesStart + propertiesBytes
	r.Properties, r.CRCRequired = hideRecordCRC(b[propertiesStart:end:end])
	return end, nil
}

// parseHosts decodes the born host, the store time and the store host, whose widths depend on r.SysFlag. It
// returns the bytes after them.
func (r *Record) parseHosts(b []byte) (rest []byte) {
	r.BornHost, rest = readHost(b, r.SysFlag&FlagBornHostV6 != 0)
	r.StoreTimestamp = int64(binary.BigEndian.Uint64(rest))
	r.StoreHost, rest = readHost(rest[timestampBytes:], r.SysFlag&FlagStoreHostV6 != 0)
	return rest
}

// headFault says what is wrong with the fields before the body, which parse has rejected.
func headFault(b []byte) *CheckError {
	size, magic := PeekHeader(b)
	if _, known := versionOf(magic); !known {
		if magic == 0 && size == 0 {
			return newCheckError(DefectUnwritten, 0, 0)
		}
		return newCheckError(DefectMagic, int64(magic), int64(MagicV1))
	}
	if len(b) < offBornHost { // b ends within the fields that have fixed offsets
		return newFieldError("head", len(b), offBornHost)
	}
	bodyStart := bytesBeforeBody(int32(binary.BigEndian.Uint32(b[offSysFlag:])))
	if len(b) < bodyStart {
		return newFieldError("head", len(b), bodyStart)
	}
	return newFieldError("total size", int(size), bodyStart)
}

func newFieldError(field string, got, want int) *CheckError {
	return &CheckError{Defect: DefectField, Field: field, Got: int64(got), Want: int64(want)}
}
