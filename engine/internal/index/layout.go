package index

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
)

// usualRatio is the number of items per slot in nearly every configuration.
const usualRatio = DefaultItems / DefaultSlots

// Layout infers the number of slots and items in the file, which its header does not record. Many
// layouts have the same file size, so each candidate is checked against the header and the first
// and last item.
//
// Trying guess and the usual ratio of items to slots takes a few small reads. Finding any other
// layout requires reading the whole file. ok is false if the file is too corrupt, or if it is empty
// and its size fits neither of those two layouts.
func (e Listed) Layout(guess Layout) (l Layout, ok bool, err error) {
	f, err := os.Open(e.Path)
	if err != nil {
		return l, false, fmt.Errorf("index: %w", err)
	}
	defer f.Close()
	slots := int((e.Bytes - HeaderBytes) / (SlotBytes + usualRatio*ItemBytes))
	for _, likely := range []Layout{guess, {Slots: slots, Items: usualRatio * slots}} {
		if likely.Check() != nil || likely.FileBytes() != e.Bytes {
			continue
		}
		n := e.agreement(likely, f)
		if e.Empty() || n == agreeAll {
			return likely, true, nil
		}
		if !ok && n == agreeAll-1 { // after a kill the last item may not be linked yet
			l, ok = likely, true
		}
	}
	if e.Empty() || ok && l == guess {
		return l, ok, nil
	}
	b, err := os.ReadFile(e.Path)
	if err != nil {
		return Layout{}, false, fmt.Errorf("index: %w", err)
	}
	content := bytes.NewReader(b)
	for slots := 1; HeaderBytes+slots*SlotBytes < len(b); slots++ {
		other := Layout{Slots: slots, Items: (len(b) - HeaderBytes - slots*SlotBytes) / ItemBytes}
		if other.FileBytes() == int64(len(b)) && e.holds(other) &&
			// This cheap test rules out most layouts.
			other.Item(b, int(e.Header.Count)-1).Physical == e.Header.EndPhysical &&
			e.agreement(other, content) == agreeAll {
			consistent := true
			if guess.FileBytes() == e.Bytes { // do not mistake corruption for another layout
				other.Audit(b, func(string) { consistent = false })
			}
			if consistent {
				return other, true, nil
			}
		}
	}
	return l, ok, nil
}

// holds reports whether the header counts at least one item and no more than layout l allows.
func (e Listed) holds(l Layout) bool { return e.Header.Count >= 2 && int(e.Header.Count) <= l.Items }

// agreeAll is the highest value that agreement returns.
const agreeAll = 4

// agreement counts how many of four conditions the file meets if it is read with layout l. The
// first item must have the header's begin offset and must end its chain. The last item must have
// the header's end offset, and its slot must point at it. The result is 0 if the file cannot be
// read.
func (e Listed) agreement(l Layout, file io.ReaderAt) (n int) {
	if !e.holds(l) {
		return 0
	}
	var b [ItemBytes]byte
	failed := false
	read := func(at, size int) []byte {
		_, err := file.ReadAt(b[:size], int64(at))
		failed = failed || err != nil
		return b[:size]
	}
	number := e.Header.Count - 1
	first := decodeItem(read(l.itemAt(1), ItemBytes))
	last := decodeItem(read(l.itemAt(int(number)), ItemBytes))
	for _, met := range [...]bool{
		first.Physical == e.Header.BeginPhysical,
		first.Previous == 0,
		last.Physical == e.Header.EndPhysical,
		last.Hash >= 0 && int32(binary.BigEndian.Uint32(read(l.slotAt(l.SlotOf(last.Hash)), SlotBytes))) == number,
	} {
		if met && !failed {
			n++
		}
	}
	return n
}
