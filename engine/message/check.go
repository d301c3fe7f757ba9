package message

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Kind is what a place in the log holds.
type Kind int

// The kinds. KindInvalid comes with an error that has the reason.
const (
	KindInvalid Kind = iota
	KindRecord
	KindBlank // the end of the file: go on with the next one
)

// Checksum selects which checksum Check verifies.
type Checksum int

// The choices.
const (
	// ChecksumBody: the body CRC. Topic and properties stay unprotected.
	ChecksumBody Checksum = iota
	// ChecksumRecord: the record CRC, which must be there and covers the body too.
	ChecksumRecord
	// ChecksumStrongest: the record CRC if the record ends in one, else the body
	// CRC. For a log whose writers have had Limits.AppendCRC on and off.
	ChecksumStrongest
	// ChecksumNone: lengths and position alone. A torn record may pass.
	ChecksumNone
)

// Note: the Java store without its CRC option keeps a record CRC that came with a
// message, for instance through a retry. ChecksumStrongest would refuse such a
// record, so it is not the default.

// CheckOptions tune Check. The zero value is what recovery of the Java store
// does by default.
type CheckOptions struct {
	Checksum Checksum

	// Position: the record must state PhysicalOffset as its own. This is
	// what refuses stale and foreign bytes that are otherwise in order.
	Position       bool
	PhysicalOffset int64

	// BlankSize, if positive, is the size that a blank must state: the number of
	// bytes from here to the end of the file. The Java store does not look.
	BlankSize int64
}

// Step names the test that bytes failed; in the order of the tests.
type Step int

// The steps.
const (
	StepHeader    Step = iota + 1 // not even size and magic
	StepBounds                    // size reaches beyond the bytes at hand
	StepBlank                     // blank with another size than the rest of the file
	StepUnwritten                 // size and magic are zero: nothing was ever written here
	StepMagic                     // no known magic
	StepField                     // a length inside is negative or reaches too far
	StepPosition                  // belongs to another place in the log
	StepBodyCRC
	StepRecordCRC // missing or different
	StepLength    // the parts do not add up to the size
)

var stepNames = [...]string{
	StepHeader: "header", StepBounds: "bounds", StepBlank: "blank size", StepUnwritten: "unwritten",
	StepMagic: "magic", StepField: "field", StepPosition: "physical offset", StepBodyCRC: "body crc",
	StepRecordCRC: "record crc", StepLength: "total size",
}

func (s Step) String() string {
	if s > 0 && int(s) < len(stepNames) {
		return stepNames[s]
	}
	return fmt.Sprintf("step %d", int(s))
}

// ErrBadRecord is what every CheckError is, for errors.Is.
var ErrBadRecord = errors.New("bad record")

// CheckError names the test that a would-be record failed. Got and Want are in the
// unit of the step: bytes, a magic, a checksum (-1 if there is none), an offset.
// Want is a limit for StepHeader, StepBounds and StepField, and 0 where nothing
// in particular was wanted.
type CheckError struct {
	Step      Step
	Field     string // of StepField
	Got, Want int64
}

func (e *CheckError) Error() string {
	where := e.Step.String()
	if e.Field != "" {
		where = e.Field
	}
	switch e.Step {
	case StepMagic:
		return fmt.Sprintf("bad record: %s %#08x", where, uint32(e.Got))
	case StepUnwritten:
		return "bad record: unwritten (size and magic are zero)"
	}
	return fmt.Sprintf("bad record: %s: got %d, want %d", where, e.Got, e.Want)
}

// Unwrap makes a CheckError an ErrBadRecord.
func (e *CheckError) Unwrap() error { return ErrBadRecord }

func bad(step Step, got, want int64) *CheckError {
	return &CheckError{Step: step, Got: got, Want: want}
}

// Check judges the bytes at a place where a record should start. b begins there
// and ends where readable bytes end: the end of the file in recovery, the
// published position otherwise.
//
//	KindRecord   size is that of the record
//	KindBlank    size is 0: the rest of the file is filler
//	KindInvalid  err is a *CheckError. size is 0, except for StepLength, where it
//	             is what the record states (more than 0, at most len(b)), so that a
//	             reader may step over it
//
// The tests are those of the Java store, in an order that gives the same answer,
// but with bounds in 64 bits and two additions: CheckOptions.Position and
// CheckOptions.BlankSize.
func Check(b []byte, o CheckOptions) (size int, kind Kind, err error) {
	var rec Record
	return rec.check(b, o)
}

// CheckRecord is Check and Decode in one, for callers that read many records. It fills
// in rec for a KindRecord, and leaves it alone for a KindBlank.
func CheckRecord(rec *Record, b []byte, o CheckOptions) (kind Kind, err error) {
	_, kind, err = rec.check(b, o)
	return kind, err
}

func (r *Record) check(b []byte, o CheckOptions) (size int, kind Kind, err error) {
	if o.BlankSize > 0 && o.BlankSize < BlankBytes { // the rest of the file has no room for a blank record
		return 0, KindBlank, nil
	}
	size, magic, err := RecordSize(b)
	if err != nil {
		return 0, KindInvalid, err
	}
	if magic == MagicBlank {
		if o.BlankSize > 0 && int64(size) != o.BlankSize {
			return 0, KindInvalid, bad(StepBlank, int64(size), o.BlankSize)
		}
		return 0, KindBlank, nil
	}
	end, fault := r.parse(b)
	if fault == nil {
		fault = r.verify(b, end, o)
	}
	switch {
	case fault != nil:
		return 0, KindInvalid, fault
	case end != size:
		return size, KindInvalid, bad(StepLength, int64(size), int64(end))
	}
	return size, KindRecord, nil
}

// RecordSize peeks at the header of whatever starts at b: the stated size and
// the magic. The size of a blank may be any number up to len(b); that of a record
// has passed no test but this one.
//
// Errors are StepHeader and StepBounds.
func RecordSize(b []byte) (size int, magic uint32, err error) {
	if len(b) < BlankBytes {
		return 0, 0, bad(StepHeader, int64(len(b)), BlankBytes)
	}
	stated, magic := Stated(b)
	if stated > int64(len(b)) {
		return 0, 0, bad(StepBounds, stated, int64(len(b)))
	}
	return int(stated), magic, nil
}

// Stated returns size and magic in the header of what starts at b, untested; zeros if b
// is too short to have one. The size may be larger than b.
func Stated(b []byte) (size int64, magic uint32) {
	if len(b) < BlankBytes {
		return 0, 0
	}
	return int64(int32(binary.BigEndian.Uint32(b[offSize:]))), binary.BigEndian.Uint32(b[offMagic:])
}

// verify tests position and checksum of a parsed record, whose parts end at end.
func (r *Record) verify(b []byte, end int, o CheckOptions) *CheckError {
	if o.Position && r.PhysicalOffset != o.PhysicalOffset {
		return bad(StepPosition, r.PhysicalOffset, o.PhysicalOffset)
	}
	if o.Checksum == ChecksumNone {
		return nil
	}
	recorded, sealed := recordCRC(r.Properties)
	switch {
	case o.Checksum == ChecksumRecord, o.Checksum == ChecksumStrongest && sealed:
		if !sealed || end != r.Size {
			return bad(StepRecordCRC, -1, 0)
		}
		if got := int64(Checksum32(b[:end-crcTailBytes])); got != recorded {
			return bad(StepRecordCRC, got, recorded)
		}
	case len(r.Body) > 0:
		if got := Checksum32(r.Body); got != r.BodyCRC {
			return bad(StepBodyCRC, int64(got), int64(r.BodyCRC))
		}
	}
	return nil
}
