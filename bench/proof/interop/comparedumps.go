package interop

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"commitlab/engine/message"
)

// maxLineBytes limits the length of a line in a dump. The longest real line, a record with 32 KiB
// of properties, is far shorter.
const maxLineBytes = 4 << 20

// A Difference describes the first line at which two store dumps differ.
type Difference struct {
	Line   int      // line number, starting at 1
	Fields []string // JSON fields that differ, if both lines are of the same kind
	A, B   string   // the two lines; empty if that dump has ended
}

// String formats the two differing lines one above the other. The arguments are the labels of the
// two dumps.
func (d *Difference) String(a, b string) string {
	width := max(len(a), len(b))
	return fmt.Sprintf("line %d differs: %s\n  %-*s  %s\n  %-*s  %s", d.Line, strings.Join(d.Fields, ", "),
		width, a, cmp.Or(d.A, "(end of file)"), width, b, cmp.Or(d.B, "(end of file)"))
}

// A DumpComparison is the result of CompareDumps.
type DumpComparison struct {
	Lines   int         // number of matching lines
	Untimed int         // matching lines in which one side has no delivery time (V4 only)
	First   *Difference // first difference, or nil if the dumps match
}

// CompareDumps compares two store dumps line by line and stops at the first difference. Lines are
// compared as text, because the Go and Java programs write fields in the same order.
//
// One difference is accepted for RocketMQ 4, and counted in the result's Untimed field. When that
// release rebuilds the queue entries of delayed messages after a crash, it omits their delivery
// time.
func CompareDumps(a, b io.Reader, r Release) (c DumpComparison, err error) {
	left, right := newScanner(a), newScanner(b)
	for {
		hasLeft, hasRight := left.Scan(), right.Scan()
		if err := errors.Join(left.Err(), right.Err()); err != nil {
			return c, err
		}
		switch {
		case !hasLeft && !hasRight:
			return c, nil
		case hasLeft && hasRight && bytes.Equal(left.Bytes(), right.Bytes()):
		case hasLeft && hasRight && r == V4 && untimed(left.Bytes(), right.Bytes()):
			c.Untimed++
		default:
			// Text returns "" for a scanner that has reached the end of its input.
			c.First = &Difference{Line: c.Lines + 1, A: left.Text(), B: right.Text(), Fields: differingFields(left.Bytes(), right.Bytes())}
			return c, nil
		}
		c.Lines++
	}
}

// untimed reports whether two dump lines differ only because one is missing the delivery time of a
// delayed message. Its queue entry then has a 32-bit tag hash in place of the time.
func untimed(a, b []byte) bool {
	var x, y messageLine
	if json.Unmarshal(a, &x) != nil || json.Unmarshal(b, &y) != nil || x.Kind != "message" || x.Topic != message.ScheduleTopic {
		return false
	}
	least, most := min(x.TagsCode, y.TagsCode), max(x.TagsCode, y.TagsCode)
	x.TagsCode = y.TagsCode
	return x == y && least <= math.MaxInt32 && most > math.MaxInt32
}

func newScanner(r io.Reader) *bufio.Scanner {
	s := bufio.NewScanner(r)
	s.Buffer(nil, maxLineBytes)
	return s
}

// differingFields returns the names of the JSON fields that differ between two lines of store
// dumps. It returns nil if the lines describe different types of object, such as a record and a
// queue.
func differingFields(a, b []byte) (fields []string) {
	var x, y map[string]json.RawMessage
	if json.Unmarshal(a, &x) != nil || json.Unmarshal(b, &y) != nil || !bytes.Equal(x["kind"], y["kind"]) {
		return nil
	}
	all := maps.Clone(x)
	maps.Copy(all, y)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !bytes.Equal(x[name], y[name]) {
			fields = append(fields, name)
		}
	}
	return fields
}
