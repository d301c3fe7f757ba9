package message

import "math"

// Version is the version of the record format. The versions differ only in the width of the topic
// length field.
type Version int

// The record format versions. RocketMQ 4.x supports only V1. V2 was added in RocketMQ 5.1.
const (
	V1 Version = 1 // 1-byte topic length, for topics of up to 127 bytes
	V2 Version = 2 // 2-byte topic length
)

// The magic numbers, stored in bytes 4 to 7 of a record, identify its version or mark it as a blank
// record.
const (
	MagicV1    uint32 = 0xDAA320A7
	MagicV2    uint32 = 0xDAA320AB
	MagicBlank uint32 = 0xCBD43194
)

// BlankBytes is the size in bytes of a blank record's header. At least this much space must remain
// free after the last record in a commit log file.
const BlankBytes = 8

// Offsets of the fields up to the born host, which are the same in every record. See the table in
// the package comment.
const (
	offSize           = 0
	offMagic          = offSize + 4
	offBodyCRC        = offMagic + 4
	offQueueID        = offBodyCRC + 4
	offFlag           = offQueueID + 4
	offQueueOffset    = offFlag + 4
	offPhysicalOffset = offQueueOffset + 8
	offSysFlag        = offPhysicalOffset + 8
	offBornTimestamp  = offSysFlag + 4
	offBornHost       = offBornTimestamp + 8
)

// Widths in bytes of the fields from the born host on.
const (
	hostBytes4 = 4 + 4  // IPv4 address, port
	hostBytes6 = 16 + 4 // IPv6 address, port

	// afterHostsBytes is the combined width of the fields between the store host and the body:
	// reconsume times, prepared offset and body length.
	afterHostsBytes = reconsumeTimesBytes + logOffsetBytes + bodyLenBytes

	timestampBytes      = 8
	reconsumeTimesBytes = 4
	logOffsetBytes      = 8
	bodyLenBytes        = 4
	propertiesLenBytes  = 2
)

// Maximum lengths of the topic and the properties, in bytes.
const (
	maxTopicBytesV1    = math.MaxInt8
	maxTopicBytes      = 255
	maxPropertiesBytes = math.MaxInt16
)

// topicLenBytes returns the width of the topic length field in bytes.
func (v Version) topicLenBytes() int {
	if v == V2 {
		return 2
	}
	return 1
}

func (v Version) magic() uint32 {
	if v == V2 {
		return MagicV2
	}
	return MagicV1
}

// versionOf returns the record version that a magic number identifies, or false if there is none.
func versionOf(magic uint32) (Version, bool) {
	switch magic {
	case MagicV1:
		return V1, true
	case MagicV2:
		return V2, true
	}
	return 0, false
}

// hostBytes returns the width in bytes of a host address field. The address is IPv6 if the given
// bit is set in sysFlag, and IPv4 otherwise.
func hostBytes(sysFlag, bit int32) int {
	if sysFlag&bit != 0 {
		return hostBytes6
	}
	return hostBytes4
}

// bytesBeforeBody returns the number of bytes that precede the body in a record with the given sys
// flag.
func bytesBeforeBody(sysFlag int32) int {
	hosts := hostBytes(sysFlag, FlagBornHostV6) + hostBytes(sysFlag, FlagStoreHostV6)
	return offBornHost + hosts + timestampBytes + afterHostsBytes
}
