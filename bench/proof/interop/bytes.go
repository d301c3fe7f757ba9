package interop

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"commitlab/engine/message"
)

// ErrDiffers: the directories differ in something that the script fixes.
var ErrDiffers = errors.New("differs")

// A BytesComparison counts what was compared, and the differences in what a script
// cannot fix.
type BytesComparison struct {
	Records, Blanks, Queues, Entries int

	StoreTimestamps     int // the clock of the store
	RewrittenProperties int // records whose property string differs, with the same meaning
	Sizes               int // of them, those of another length
	PhysicalOffsets     int // of records and in units: a record before has another size
	BlankPlaces         int // for the same reason
	DelayedTagsCodes    int // units with a delivery time
}

// CompareBytes compares two directories. An error that wraps ErrDiffers names the first
// difference in what the script fixes, with both sides.
func CompareBytes(a, b string) (BytesComparison, error) {
	left, errA := readContents(a)
	right, errB := readContents(b)
	if err := errors.Join(errA, errB); err != nil {
		return BytesComparison{}, err
	}
	c := comparison{a: left, b: right}
	for _, compare := range []func() error{c.log, c.blanks, c.queues} {
		if err := compare(); err != nil {
			return c.BytesComparison, err
		}
	}
	return c.BytesComparison, nil
}

// comparison is a CompareBytes in progress.
type comparison struct {
	BytesComparison
	a, b *contents
}

func (c *comparison) log() error {
	if len(c.a.records) != len(c.b.records) {
		return fmt.Errorf("%w: %d records in %s, %d in %s", ErrDiffers, len(c.a.records), c.a.dir, len(c.b.records), c.b.dir)
	}
	for i := range c.a.records {
		c.Records++
		x, y := &c.a.records[i], &c.b.records[i]
		if err := c.record(x, y); err != nil {
			return fmt.Errorf("record %d, at offset %d in %s and %d in %s: %w", i, x.offset, c.a.dir, y.offset, c.b.dir, err)
		}
	}
	return nil
}

// blanks compares the blanks. If sizes differ they lie elsewhere.
func (c *comparison) blanks() error {
	c.Blanks = len(c.a.blanks)
	if len(c.a.blanks) != len(c.b.blanks) && c.Sizes == 0 {
		return fmt.Errorf("%w: %d blanks in %s, %d in %s", ErrDiffers, len(c.a.blanks), c.a.dir, len(c.b.blanks), c.b.dir)
	}
	for i := range min(len(c.a.blanks), len(c.b.blanks)) {
		x, y := &c.a.blanks[i], &c.b.blanks[i]
		switch {
		case x.offset != y.offset && c.Sizes > 0:
			c.BlankPlaces++
		case x.offset != y.offset:
			return fmt.Errorf("blank %d: %w: at offset %d and %d", i, ErrDiffers, x.offset, y.offset)
		case !bytes.Equal(x.bytes, y.bytes):
			return fmt.Errorf("blank at offset %d: %w: % x and % x", x.offset, ErrDiffers, x.bytes[:message.BlankBytes], y.bytes[:message.BlankBytes])
		}
	}
	return nil
}

// Where the fields that a script cannot fix lie in a record; see package message.
const (
	physicalOffsetAt = 28
	bornHostAt       = 48
)

// masked returns the bytes of a record with zeros for what may differ: the store timestamp,
// the physical offset if it is right, and on demand the properties with all that depends on
// their length.
func (r *record) masked(properties bool) []byte {
	b := bytes.Clone(r.bytes)
	storeTimestampAt := bornHostAt + 4 + 4
	if r.SysFlag&message.FlagBornHostV6 != 0 {
		storeTimestampAt = bornHostAt + 16 + 4
	}
	clear(b[storeTimestampAt:][:8])
	if r.PhysicalOffset == r.offset {
		clear(b[physicalOffsetAt:][:8])
	}
	if properties {
		clear(b[:4])
		b = b[:len(b)-len(r.Properties)-2]
	}
	return b
}

// record compares two records. Only of a delayed message, and of one in light queues, the
// properties may differ, and only behind one that has another size the physical offset.
func (c *comparison) record(x, y *record) error {
	_, light := x.Properties.Get(message.PropertyLightQueues)
	rewritten := (light || string(x.Topic) == message.ScheduleTopic) && maps.Equal(propertyMap(x.Properties), propertyMap(y.Properties))
	a, b := x.masked(rewritten), y.masked(rewritten)
	if !bytes.Equal(a, b) || x.PhysicalOffset != y.PhysicalOffset && c.Sizes == 0 {
		at := 0
		for at < min(len(a), len(b))-1 && a[at] == b[at] {
			at++
		}
		return fmt.Errorf("%w from byte %d on, physical offsets %d and %d: % .32x and % .32x", ErrDiffers, at, x.PhysicalOffset, y.PhysicalOffset, a[at:], b[at:])
	}
	count := func(n *int, differs bool) {
		if differs {
			*n++
		}
	}
	count(&c.StoreTimestamps, x.StoreTimestamp != y.StoreTimestamp)
	count(&c.PhysicalOffsets, x.PhysicalOffset != y.PhysicalOffset)
	count(&c.RewrittenProperties, !bytes.Equal(x.Properties, y.Properties))
	count(&c.Sizes, x.Size != y.Size)
	return nil
}

func (c *comparison) queues() error {
	names := slices.Sorted(maps.Keys(c.a.queues))
	if others := slices.Sorted(maps.Keys(c.b.queues)); !slices.Equal(names, others) {
		return fmt.Errorf("%w: queues %q in %s, %q in %s", ErrDiffers, names, c.a.dir, others, c.b.dir)
	}
	for _, name := range names {
		c.Queues++
		x, y := c.a.queues[name], c.b.queues[name]
		if len(x) != len(y) {
			return fmt.Errorf("queue %s %w: %d units in %s, %d in %s", name, ErrDiffers, len(x), c.a.dir, len(y), c.b.dir)
		}
		for i := range x {
			c.Entries++
			if err := c.unit(x[i], y[i]); err != nil {
				return fmt.Errorf("unit %d of queue %s: %w", i, name, err)
			}
		}
	}
	return nil
}

// unit compares two units of the same place: both must lead to the same record,
// each in its own log.
func (c *comparison) unit(x, y queueEntry) error {
	i, okX := c.a.at[x.PhysicalOffset]
	j, okY := c.b.at[y.PhysicalOffset]
	if !okX || !okY || i != j {
		return fmt.Errorf("%w: physical offset %d is record %d, %d is record %d", ErrDiffers, x.PhysicalOffset, i, y.PhysicalOffset, j)
	}
	left, right := &c.a.records[i], &c.b.records[j]
	if int(x.Size) != left.Size || int(y.Size) != right.Size {
		return fmt.Errorf("%w: sizes %d and %d for records of %d and %d bytes", ErrDiffers, x.Size, y.Size, left.Size, right.Size)
	}
	if x.PhysicalOffset != y.PhysicalOffset {
		c.PhysicalOffsets++
	}
	if x.TagsCode == y.TagsCode {
		return nil
	}
	delay, other := x.TagsCode-left.StoreTimestamp, y.TagsCode-right.StoreTimestamp
	if string(left.Topic) != message.ScheduleTopic || delay != other {
		return fmt.Errorf("%w: tags codes %#x and %#x", ErrDiffers, uint64(x.TagsCode), uint64(y.TagsCode))
	}
	c.DelayedTagsCodes++
	return nil
}

// String lists what was compared, then the differences.
func (r BytesComparison) String() string {
	s := fmt.Sprintf("%d records, %d blanks and %d units of %d queues are identical but for what the script cannot fix:\n",
		r.Records, r.Blanks, r.Entries, r.Queues)
	for _, l := range []struct {
		count     int
		what, why string
	}{
		{r.StoreTimestamps, "store timestamp", "the clock of the store"},
		{r.RewrittenProperties, "properties written anew", "rebuilt from a map: order, properties without value, last separator"},
		{r.Sizes, "size of these", "rebuilt from a map"},
		{r.PhysicalOffsets, "physical offset", "follows where a record before has another size"},
		{r.BlankPlaces, "place of a blank", "follows where a record before has another size"},
		{r.DelayedTagsCodes, "tags code of delayed messages", "delivery time, counted from the clock of the store"},
	} {
		if l.count > 0 {
			s += fmt.Sprintf("  %6d  %-31s %s\n", l.count, l.what, l.why)
		}
	}
	return s
}
