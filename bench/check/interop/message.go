package interop

import (
	"fmt"
	"net/netip"

	"commitlab/engine/message"
)

// A Message holds the fields of a message that a producer sets. Times are Unix milliseconds.
type Message struct {
	Topic             string      `json:"topic"`
	QueueID           int32       `json:"queueId"`
	Flag              int32       `json:"flag"`
	SysFlag           int32       `json:"sysFlag"`
	BornMs            int64       `json:"bornMs"`
	BornHost          Host        `json:"bornHost"`
	StoreHost         Host        `json:"storeHost"`
	ReconsumeTimes    int32       `json:"reconsumeTimes"`
	PreparedOffset    int64       `json:"preparedOffset"`
	Properties        [][2]string `json:"properties"` // name-value pairs, in stored order
	OmitLastSeparator bool        `json:"openEnded"`
	BodyBytes         int         `json:"bodyBytes"`
	BodySeed          int64       `json:"bodySeed"`
}

// A Host is an IP address and port. Its text form, such as "0a000001:10911", gives every byte of
// the address in hexadecimal, so that Go and Java format IPv6 addresses identically.
type Host netip.AddrPort

// MarshalText implements encoding.TextMarshaler.
func (h Host) MarshalText() ([]byte, error) {
	a := netip.AddrPort(h)
	return fmt.Appendf(nil, "%x:%d", a.Addr().AsSlice(), a.Port()), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Host) UnmarshalText(text []byte) error {
	var raw []byte
	var port uint16
	_, err := fmt.Sscanf(string(text), "%x:%d", &raw, &port)
	a, ok := netip.AddrFromSlice(raw)
	if err != nil || !ok {
		return fmt.Errorf("host %q: want 8 or 32 hexadecimal digits, a colon and a port", text)
	}
	*h = Host(netip.AddrPortFrom(a, port))
	return nil
}

// engineMessage converts m to the engine's message type and generates its body.
func (m *Message) engineMessage() *message.Message {
	var properties message.Properties
	for _, pair := range m.Properties {
		// The byte 1 ends a name, and the byte 2 ends a value.
		properties = append(properties, pair[0]+"\x01"+pair[1]+"\x02"...)
	}
	if m.OmitLastSeparator && len(properties) > 0 {
		properties = properties[:len(properties)-1]
	}
	return &message.Message{
		Topic:          m.Topic,
		QueueID:        m.QueueID,
		Flag:           m.Flag,
		SysFlag:        m.SysFlag,
		BornTimestamp:  m.BornMs,
		BornHost:       netip.AddrPort(m.BornHost),
		StoreHost:      netip.AddrPort(m.StoreHost),
		ReconsumeTimes: m.ReconsumeTimes,
		PreparedOffset: m.PreparedOffset,
		Properties:     properties,
		Body:           generateBody(m.BodyBytes, m.BodySeed),
	}
}

// generateBody returns a message body of n lowercase letters. Each value of a SplitMix64 generator
// started from seed gives eight letters, lowest byte first.
func generateBody(n int, seed int64) []byte {
	body := make([]byte, n)
	s := splitMix64(seed)
	var bits uint64
	for i := range body {
		if i%8 == 0 {
			bits = s.next()
		}
		body[i] = 'a' + byte(bits)%26
		bits >>= 8
	}
	return body
}

// splitMix64 is the SplitMix64 pseudo-random number generator (Steele, Lea and Flood, 2014).
type splitMix64 uint64

func (s *splitMix64) next() uint64 {
	*s += 0x9E3779B97F4A7C15
	z := uint64(*s)
	z = (z ^ z>>30) * 0xBF58476D1CE4E5B9
	z = (z ^ z>>27) * 0x94D049BB133111EB
	return z ^ z>>31
}
