package interop

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"commitlab/engine/message"
)

// errDiffers means that two stores that ran the same test script differ in bytes that should be
// identical.
var errDiffers = errors.New("the stores differ")

// A BytesComparison is the result of CompareBytes. It counts the items compared and the expected
// differences, which are those in values that a script does not control.
type BytesComparison struct {
	Records, Blanks, Queues, Entries int

	RewrittenProperties int // records with equal properties that are encoded differently
	SizeDifferences     int // records whose size differs because of that encoding
	DeliveryTimeDiffs   int // queue entries with different delivery times
}

// CompareBytes compares the commit logs and consume queues of two store directories that were
// written from the same script. It returns an error that shows both sides of the first unexpected
// difference.
func CompareBytes(a, b string) (BytesComparison, error) {
	left, errA := readContents(a)
	right, errB := readContents(b)
	if err := errors.Join(errA, errB); err != nil {
		return BytesComparison{}, err
	}
	c := comparison{a: left, b: right}
	for _, compare := range []func() error{c.compareLogs, c.compareBlanks, c.compareQueues} {
		if err := compare(); err != nil {
			return c.BytesComparison, err
		}
	}
	return c.BytesComparison, nil
}

// A comparison holds the state of one call to CompareBytes.
type comparison struct {
	BytesComparison
	a, b *contents
}

// compareLogs compares the message records of the two commit logs, pair by pair.
func (c *comparison) compareLogs() error {
	if len(c.a.records) != len(c.b.records) {
		return fmt.Errorf("%w: %d records in %s, %d in %s",
			errDiffers, len(c.a.records), c.a.dir, len(c.b.records), c.b.dir)
	}
	for i := range c.a.records {
		c.Records++
		x, y := &c.a.records[i], &c.b.records[i]
		if err := c.compareRecords(x, y); err != nil {
			return fmt.Errorf("record %d (offset %d in store %s, offset %d in store %s): %w",
				i, x.offset, c.a.dir, y.offset, c.b.dir, err)
		}
	}
	return nil
}

// compareBlanks compares the blank records that pad the ends of commit log files. Their number and
// their offsets may differ only if some message records differ in size.
func (c *comparison) compareBlanks() error {
	c.Blanks = len(c.a.blanks)
	mayBeShifted := c.SizeDifferences > 0
	if len(c.a.blanks) != len(c.b.blanks) && !mayBeShifted {
		return fmt.Errorf("%w: %d blank records in %s, %d in %s",
			errDiffers, len(c.a.blanks), c.a.dir, len(c.b.blanks), c.b.dir)
	}
	for i := range min(len(c.a.blanks), len(c.b.blanks)) {
		x, y := &c.a.blanks[i], &c.b.blanks[i]
		switch {
		case x.offset != y.offset && mayBeShifted: // an expected difference
		case x.offset != y.offset:
			return fmt.Errorf("end-of-file blank record %d: %w: it is at log offset %d in the first store and %d in the second",
				i, errDiffers, x.offset, y.offset)
		case !bytes.Equal(x.bytes, y.bytes):
			return fmt.Errorf("end-of-file blank record at log offset %d: %w: its header is [% x] in the first store and [% x] in the second",
				x.offset, errDiffers, x.bytes[:message.BlankBytes], y.bytes[:message.BlankBytes])
		}
	}
	return nil
}

// Byte positions of fields in a commit log record. Package message documents the layout.
const (
	physicalOffsetAt = 28
	bornHostAt       = 48
)

// comparableBytes returns a copy of the record's bytes without the fields that may differ between
// stores: the store timestamp and the physical offset are zeroed. With dropProperties, the
// properties are removed too.
func (r *record) comparableBytes(dropProperties bool) []byte {
	const (
		hostV4Bytes           = 4 + 4 // address and port
		hostV6Bytes           = 16 + 4
		timestampBytes        = 8
		offsetBytes           = 8
		sizeBytes             = 4
		propertiesLengthBytes = 2
	)
	b := bytes.Clone(r.bytes)
	// The store timestamp follows the born host, whose size depends on its IP version.
	storeTimestampAt := bornHostAt + hostV4Bytes
	if r.SysFlag&message.FlagBornHostV6 != 0 {
		storeTimestampAt = bornHostAt + hostV6Bytes
	}
	clear(b[storeTimestampAt:][:timestampBytes])
	if r.PhysicalOffset == r.offset { // a wrong offset is kept, so that the comparison fails
		clear(b[physicalOffsetAt:][:offsetBytes])
	}
	if dropProperties {
		clear(b[:sizeBytes]) // the record's size includes the properties
		b = b[:len(b)-len(r.Properties)-propertiesLengthBytes]
	}
	return b
}

// compareRecords checks that two stores wrote the same record for a message, and counts the
// accepted differences in c. It must be called in log order, because it uses c.SizeDifferences
// of the earlier records.
func (c *comparison) compareRecords(x, y *record) error {
	// A store re-encodes the properties of delayed messages.
	// Their bytes may then differ, as long as they decode to the same values.
	mayBeRewritten := string(x.Topic) == message.ScheduleTopic
	ignoreProperties := mayBeRewritten && maps.Equal(propertyMap(x.Properties), propertyMap(y.Properties))
	a, b := x.comparableBytes(ignoreProperties), y.comparableBytes(ignoreProperties)
	// A difference in size shifts the later records. Until then, the offsets must be equal.
	earlierSizesEqual := c.SizeDifferences == 0
	misplaced := x.PhysicalOffset != y.PhysicalOffset && earlierSizesEqual
	if !bytes.Equal(a, b) || misplaced {
		firstDiff := firstDifference(a, b)
		return fmt.Errorf("%w starting at byte %d of the record (physical offsets %d and %d): the first store has [% .32x], the second has [% .32x]",
			errDiffers, firstDiff, x.PhysicalOffset, y.PhysicalOffset, a[firstDiff:], b[firstDiff:])
	}
	if !bytes.Equal(x.Properties, y.Properties) {
		c.RewrittenProperties++
	}
	if x.Size != y.Size {
		c.SizeDifferences++
	}
	return nil
}

// firstDifference returns the index of the first byte in which a and b differ. If there is none, it
// returns the last index that both have, so that an error message still has a byte to show.
func firstDifference(a, b []byte) int {
	last := min(len(a), len(b)) - 1
	i := 0
	for i < last && a[i] == b[i] {
		i++
	}
	return i
}

// compareQueues checks that both stores have the same queues, and compares their entries.
func (c *comparison) compareQueues() error {
	namesA := slices.Sorted(maps.Keys(c.a.queues))
	if namesB := slices.Sorted(maps.Keys(c.b.queues)); !slices.Equal(namesA, namesB) {
		return fmt.Errorf("%w: found the queues %q in store %s, but %q in store %s",
			errDiffers, namesA, c.a.dir, namesB, c.b.dir)
	}
	for _, name := range namesA {
		c.Queues++
		entriesA, entriesB := c.a.queues[name], c.b.queues[name]
		if len(entriesA) != len(entriesB) {
			return fmt.Errorf("queue %s: %w: %d entries in %s, %d in %s",
				name, errDiffers, len(entriesA), c.a.dir, len(entriesB), c.b.dir)
		}
		for i := range entriesA {
			c.Entries++
			if err := c.compareEntries(entriesA[i], entriesB[i]); err != nil {
				return fmt.Errorf("entry %d of queue %s: %w", i, name, err)
			}
		}
	}
	return nil
}

// compareEntries compares the two stores' queue entries at one queue offset. Each must point to the
// same message in its own commit log, and give that record's size. The tags codes must be equal,
// except for delayed messages.
func (c *comparison) compareEntries(x, y queueEntry) error {
	indexX, okX := c.a.indexByOffset[x.PhysicalOffset]
	indexY, okY := c.b.indexByOffset[y.PhysicalOffset]
	if !okX || !okY || indexX != indexY {
		return fmt.Errorf("%w: one entry points to offset %d (record %d), the other to offset %d (record %d)",
			errDiffers, x.PhysicalOffset, indexX, y.PhysicalOffset, indexY)
	}
	recordX, recordY := &c.a.records[indexX], &c.b.records[indexY]
	if int(x.Size) != recordX.Size || int(y.Size) != recordY.Size {
		return fmt.Errorf("%w: the two stores' queue entries give record sizes of %d and %d bytes, but the records have %d and %d bytes",
			errDiffers, x.Size, y.Size, recordX.Size, recordY.Size)
	}
	if x.TagsCode == y.TagsCode {
		return nil
	}
	// The tags code of a delayed message is its delivery time, so only the delays must be equal.
	delayX := x.TagsCode - recordX.StoreTimestamp
	delayY := y.TagsCode - recordY.StoreTimestamp
	if string(recordX.Topic) != message.ScheduleTopic || delayX != delayY {
		return fmt.Errorf("%w: the queue entry's tags code is %#x in the first store and %#x in the second",
			errDiffers, uint64(x.TagsCode), uint64(y.TagsCode))
	}
	c.DeliveryTimeDiffs++
	return nil
}

// String returns a summary in one line.
func (r BytesComparison) String() string {
	return fmt.Sprintf("%d records, %d blank records and %d entries in %d queues match, apart from store times, %d delivery times and the encoding of %d lists of properties",
		r.Records, r.Blanks, r.Entries, r.Queues, r.DeliveryTimeDiffs, r.RewrittenProperties)
}
