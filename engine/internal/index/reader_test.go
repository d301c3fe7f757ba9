package index

import (
	"bytes"
	"testing"
)

func TestReader_FindsTheNewestItemOfASlotAcrossReads(t *testing.T) {
	const last = 1<<15 + 10
	layout := Layout{Slots: 10, Items: last + 2}
	content := make([]byte, layout.FileBytes())
	for n, hash := range map[int]int32{1: 1, 5: 2, 10: 2, 11: 3, last: 4, last + 1: 5} {
		encodeItem(content[layout.itemPosition(n):], Item{Hash: hash})
	}
	r := Reader{File: bytes.NewReader(content), Layout: layout}
	for slot, want := range map[int]int{1: 1, 2: 10, 3: 11, 4: last, 5: 0} {
		if got, err := r.FindSlot(slot, last); got != want || err != nil {
			t.Errorf("slot %d: got item %d and error %v, want item %d", slot, got, err, want)
		}
	}
}
