package interop

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/google/go-cmp/cmp"

	"commitlab/engine/message"
)

// maxLineBytes limits the length of a line in a dump. The longest real line, a record with 32 KiB
// of properties, is far shorter.
const maxLineBytes = 4 << 20

// A DumpComparison is the result of CompareDumps.
type DumpComparison struct {
	Lines                int // number of matching lines
	MissingDeliveryTimes int // matching lines in which one side has no delivery time (V4 only)
}

// CompareDumps compares two store dumps line by line and fails at the first difference. Lines are
// compared as text, because the Go and Java programs write fields in the same order.
//
// Key queries may differ in the messages of deleted topics, which only RocketMQ finds.
//
// One more difference is accepted for RocketMQ 4, and counted in MissingDeliveryTimes. When that
// release rebuilds the queue entries of delayed messages after a crash, it omits their delivery time.
func CompareDumps(a, b io.Reader, r Release) (c DumpComparison, err error) {
	left, right := newScanner(a), newScanner(b)
	deleted := make(deletedRecords)
	for {
		hasLeft, hasRight := left.Scan(), right.Scan()
		if err := errors.Join(left.Err(), right.Err()); err != nil {
			return c, err
		}
		hasBoth := hasLeft && hasRight
		switch {
		case !hasLeft && !hasRight:
			return c, nil
		case hasBoth && bytes.Equal(left.Bytes(), right.Bytes()): // the lines match
		case hasBoth && deleted.explain(left.Bytes(), right.Bytes()):
		case hasBoth && r == V4 && differOnlyInDeliveryTime(left.Bytes(), right.Bytes()):
			c.MissingDeliveryTimes++
		default:
			// Text returns "" for a scanner that has reached the end of its input.
			return c, fmt.Errorf("%w in line %d (-first +second):\n%s",
				errDiffers, c.Lines+1, cmp.Diff(left.Text(), right.Text()))
		}
		deleted.observe(left.Bytes())
		c.Lines++
	}
}

// deletedRecords holds the log offsets of a dump's records that were deleted with their topic: they
// belong in a queue, but no queue has them. It is complete when the dump's key queries begin.
type deletedRecords map[int64]bool

// observe takes note of the next line of the dump.
func (d deletedRecords) observe(line []byte) {
	var record recordLine // a message line has the same fields for its kind and offset
	if json.Unmarshal(line, &record) != nil {
		return
	}
	switch record.Kind {
	case "record":
		d[record.Offset] = message.TransactionOf(record.SysFlag).Queued()
	case "message":
		delete(d, record.Offset)
	}
}

// explain reports whether two dump lines are key queries that differ only in deleted records.
func (d deletedRecords) explain(a, b []byte) bool {
	var x, y keyLine
	if err := errors.Join(json.Unmarshal(a, &x), json.Unmarshal(b, &y)); err != nil {
		return false
	}
	isDeleted := func(offset int64) bool { return d[offset] }
	x.Offsets, y.Offsets = slices.DeleteFunc(x.Offsets, isDeleted), slices.DeleteFunc(y.Offsets, isDeleted)
	return x.Kind == "key" && cmp.Equal(x, y)
}

// differOnlyInDeliveryTime reports whether two dump lines describe the same queue entry of a
// delayed message, but only one has its delivery time.
func differOnlyInDeliveryTime(a, b []byte) bool {
	var x, y messageLine
	if err := errors.Join(json.Unmarshal(a, &x), json.Unmarshal(b, &y)); err != nil {
		return false // at least one is not a message line
	}
	if x.Kind != "message" || x.Topic != message.ScheduleTopic {
		return false
	}
	// An entry's tags code is either a 32-bit hash of the tags, or a delivery time in Unix
	// milliseconds, which is far larger.
	xHasTime := x.TagsCode > math.MaxInt32
	yHasTime := y.TagsCode > math.MaxInt32
	x.TagsCode = y.TagsCode // to compare all other fields
	return x == y && xHasTime != yHasTime
}

func newScanner(r io.Reader) *bufio.Scanner {
	s := bufio.NewScanner(r)
	s.Buffer(nil, maxLineBytes)
	return s
}
