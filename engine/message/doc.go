// Package message defines the messages that a store accepts and the records in which the commit log
// stores them. The record format is that of Apache RocketMQ 4.9 and 5.x.
//
// # Building a message
//
// A [Message] has a topic, a queue id and a body. Its tag and keys are stored in [Properties]:
//
//	m := &message.Message{Topic: "orders", QueueID: 0, Body: []byte("hello")}
//	var err error
//	if m.Properties, err = m.Properties.Set(message.PropertyTags, "paid"); err != nil {
//		return err
//	}
//	// Separate several keys with spaces.
//	if m.Properties, err = m.Properties.Set(message.PropertyKeys, "order-17 user-4"); err != nil {
//		return err
//	}
//
// Pass the message to the Put method of an engine.Store. Reads return a [Record], which adds the
// offsets and the store time. Use [Properties.Get] and [Properties.Keys] to read its tag and keys.
//
// Programs that use a store need only these three types. The rest of the package is the record
// codec, for tools that read or write commit log files directly. It works on byte slices and does
// no I/O.
//
// # Record format
//
// All integers are big-endian and signed, and there is no padding. The offsets below apply if both
// hosts are IPv4 addresses. An IPv6 host is 12 bytes longer and shifts the fields after it.
//
//	offset  width  field
//	     0      4  total size        size of the whole record, including this field
//	     4      4  magic             0xDAA320A7 (V1) or 0xDAA320AB (V2)
//	     8      4  body CRC          CRC-32 (IEEE) of the body, top bit cleared
//	    12      4  queue id
//	    16      4  flag              application-defined
//	    20      8  queue offset      position in the consume queue; 0 if the record is not queued
//	    28      8  physical offset   position of the record in the commit log
//	    36      4  sys flag          see FlagCompressed and Transaction
//	    40      8  born timestamp    Unix time in milliseconds
//	    48      8  born host         4 or 16 address bytes, then a 4-byte port
//	    56      8  store timestamp   Unix time in milliseconds
//	    64      8  store host
//	    72      4  reconsume times
//	    76      8  prepared offset
//	    84      4  body length
//	    88      …  body
//	     …    1|2  topic length      1 byte in V1, 2 bytes in V2
//	     …      …  topic
//	     …      2  properties length
//	     …     10  CRC mark          optional; says that the record CRC is required
//	     …      …  properties        see Properties
//	     …     20  record CRC        optional
//
// The mark and the record CRC have the form of properties, and count in the properties length.
//
// Records never span files. A full file ends with a blank record of at least [BlankBytes] bytes
// that covers the unused space:
//
//	offset  width  field
//	     0      4  size              bytes from here to the end of the file
//	     4      4  magic             0xCBD43194
//	     8      …  padding           ignored
//
// # Encoding
//
// Encoding has two phases, so that little work is done under the commit log's append lock.
// [Plan.Prepare] validates a message and computes its lengths and body CRC. [Plan.Encode] writes
// the record to its final location once the offsets and the store time are known.
//
// Encode does not allocate and writes each byte exactly once. It writes the size and magic fields
// last, so if the process dies during Encode, [Check] rejects the partial record, provided that the
// destination was zeroed. After a power failure, any subset of a record's sectors may be on disk,
// and only a checksum can detect that. The body CRC does not cover the topic or the properties. The
// record CRC ([Limits.AppendCRC]) covers the whole record.
//
// # Decoding
//
// [Check] validates bytes that may be partly written, stale or corrupt. [Decode] parses a record
// without verifying its checksums. Neither panics on any input, and Decode succeeds on every record
// that Check accepts.
//
// # Deliberate differences from RocketMQ
//
//   - The record version depends on the topic's length in bytes, not in characters, and a topic
//     that is too long is rejected. RocketMQ can write a record that it cannot parse again, and
//     then loses the records after it.
//   - The topic and the properties must be valid UTF-8, and the topic must be a valid directory
//     name.
//   - Check can verify a record's physical offset and a blank record's size.
//   - A record with a record CRC has the CRC mark, an empty property that RocketMQ ignores.
//   - If the properties lack their final separator, one is added before the record CRC.
//     RocketMQ's batch encoder omits it.
//   - A record CRC that a message already carries is removed, not stored again.
//
// # Concurrency
//
// The package has no mutable global state. Values may be read concurrently, but must not be
// modified while another goroutine uses them.
package message
