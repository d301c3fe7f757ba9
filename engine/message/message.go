package message

import (
	"errors"
	"net/netip"
)

// A Message is what a producer passes to the store. Only Topic is required. The store assigns the
// offsets, the store time and the checksums, which readers find in the [Record].
//
// The store never modifies Body or Properties and does not retain them after Put returns.
type Message struct {
	// Topic must be a valid directory name in UTF-8 of at most 127 bytes, or 255 bytes if it begins
	// with [RetryTopicPrefix].
	Topic string
	// QueueID selects one of the topic's queues. It must not be negative.
	QueueID int32
	// Flag is for the application. The store does not interpret it.
	Flag int32
	// SysFlag holds RocketMQ's system flags; see [FlagCompressed] and [Transaction].
	SysFlag int32
	// BornTimestamp is when the producer created the message, as a Unix time in milliseconds.
	BornTimestamp int64
	// BornHost and StoreHost are the addresses of the producer and the broker. The zero value is
	// stored as 0.0.0.0:0, and an IPv4-mapped address as IPv4. An IPv6 zone is not stored.
	BornHost  netip.AddrPort
	StoreHost netip.AddrPort
	// ReconsumeTimes is the number of times that a consumer has retried the message.
	ReconsumeTimes int32
	// PreparedOffset is, for a commit or rollback, the log offset of the prepared record.
	PreparedOffset int64
	// Properties holds the tag, the keys and any other name-value pairs; see [Properties.Set].
	Properties Properties
	// Body is the payload, which is stored unchanged. A nil body is an empty body.
	Body []byte
}

// DefaultMaxBodyBytes is the maximum body size if Limits.MaxBodyBytes is 0.
const DefaultMaxBodyBytes = 4 << 20

// recordHeadroomBytes is the amount by which a whole record may exceed the body size limit.
const recordHeadroomBytes = 64 << 10

// Limits holds the configurable settings that [Prepare] applies. The zero value matches the
// defaults of RocketMQ 5.
type Limits struct {
	MaxBodyBytes   int  // 0 means DefaultMaxBodyBytes; a whole record may be 64 KiB larger
	MaxRecordBytes int  // 0 means no limit; the store uses the log file size minus BlankBytes
	AppendCRC      bool // append a CRC of the whole record to the properties
}

func (l *Limits) maxBodyBytes() int {
	if l.MaxBodyBytes <= 0 {
		return DefaultMaxBodyBytes
	}
	return l.MaxBodyBytes
}

// Errors that [Prepare] wraps to say why it rejected a message. Retrying the same message will fail
// again.
var (
	// ErrIllegal means that a field of the message is invalid or too large. It corresponds to
	// RocketMQ's MESSAGE_ILLEGAL.
	ErrIllegal = errors.New("illegal message")
	// ErrPropertiesTooLong means that the properties, including those that the store adds, exceed
	// 32767 bytes. It corresponds to RocketMQ's PROPERTIES_SIZE_EXCEEDED.
	ErrPropertiesTooLong = errors.New("message properties are too long")
	// ErrRecordTooLarge means that the record exceeds Limits.MaxRecordBytes. In this case RocketMQ
	// reports success and loses the message.
	ErrRecordTooLarge = errors.New("record too large for a commit log file")
)
