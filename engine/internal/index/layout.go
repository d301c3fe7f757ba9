package index

import (
	"bytes"
	"fmt"
	"io"

	"commitlab/engine/fsutil"
)

// usualRatio is the ratio of index items to hash slots in RocketMQ's default configuration, which
// nearly all stores keep.
const usualRatio = DefaultItems / DefaultSlots

// Layout infers the number of hash slots and items in an index file, which its header does not
// record. Many layouts have the same file size, so each candidate is checked against the file's
// contents.
//
// It first tries the parameter "guess" and RocketMQ's default ratio of items to slots, which takes
// a few small reads. Finding any other layout requires reading the whole file. ok is false if the
// layout cannot be determined, because the file is corrupt or has no items to check.
func (e Listed) Layout(guess Layout) (l Layout, ok bool, err error) {
	f, err := fsutil.Open(e.Path)
	if err != nil {
		return l, false, fmt.Errorf("index: %w", err)
	}
	defer f.Close()
	slots := int((e.Bytes - HeaderBytes) / (SlotBytes + usualRatio*ItemBytes))
	for _, likely := range []Layout{guess, {Slots: slots, Items: usualRatio * slots}} {
		if likely.Check() != nil || likely.FileBytes() != e.Bytes {
			continue
		}
		score := e.agreement(likely, f)
		nearly := score == agreeAll-1
		unfinished := nearly && e.unfinishedIn(likely, f)
		if e.Empty() || score == agreeAll || unfinished {
			return likely, true, nil
		}
		if nearly && !ok { // the answer unless another layout fits better
			l, ok = likely, true
		}
	}
	guessNearlyFits := ok && l == guess
	if e.Empty() || guessNearlyFits {
		return l, ok, nil
	}
	b, err := fsutil.ReadFile(e.Path)
	if err != nil {
		return Layout{}, false, fmt.Errorf("index: %w", err)
	}
	if other, found := e.searchLayout(b, guess); found {
		return other, true, nil
	}
	return l, ok, nil
}

// searchLayout tries every layout that has the size of b, the contents of the file.
func (e Listed) searchLayout(b []byte, guess Layout) (best Layout, ok bool) {
	content := bytes.NewReader(b)
	for slots := 1; HeaderBytes+slots*SlotBytes < len(b); slots++ {
		l := Layout{Slots: slots, Items: (len(b) - HeaderBytes - slots*SlotBytes) / ItemBytes}
		if l.FileBytes() != int64(len(b)) || !e.holds(l) {
			continue
		}
		if last := l.Item(b, int(e.Header.Count)-1); last.Physical != e.Header.EndPhysical {
			continue // this cheap test rules out most layouts
		}
		score := e.agreement(l, content)
		unfinished := score == agreeAll-1 && e.unfinishedIn(l, content)
		consistent := score == agreeAll || unfinished
		if consistent && guess.FileBytes() == e.Bytes { // do not mistake corruption for another layout
			l.Audit(b, unfinished, func(int, string) { consistent = false })
		}
		if !consistent {
			continue
		}
		if !unfinished {
			return l, true
		}
		best, ok = l, true // keep looking: with too few slots, some slots can pass for items
	}
	return best, ok
}

// holds reports whether the item count in the file's header is at least one and fits the given
// layout.
func (e Listed) holds(l Layout) bool { return e.Header.Count >= 2 && int(e.Header.Count) <= l.Items }

// unfinishedIn reports whether, in the given layout, the file is not full and its items begin where
// they should. That is the only evidence for a layout while the writer has the slots in memory.
func (e Listed) unfinishedIn(l Layout, file io.ReaderAt) bool {
	var b [2 * ItemBytes]byte
	_, err := file.ReadAt(b[:], int64(l.itemAt(0)))
	if err != nil || int(e.Header.Count) >= l.Items {
		return false
	}
	unused, first := decodeItem(b[:]), decodeItem(b[ItemBytes:])
	return unused == Item{} && first != Item{} && first.Physical == e.Header.BeginPhysical
}

// agreeAll is the score of a candidate file layout that passes all four consistency checks of the
// agreement method.
const agreeAll = 4

// agreement scores how well a candidate layout fits an index file, from 0 to 4. It returns 0 if the
// file cannot be read. Each of these checks is worth one point:
//
//	the first item has the header's begin offset
//	the first item has no predecessor in its hash chain
//	the last item has the header's end offset
//	the last item's hash slot points at that item
func (e Listed) agreement(l Layout, file io.ReaderAt) (n int) {
	if !e.holds(l) {
		return 0
	}
	r := Reader{File: file, Layout: l}
	lastNumber := int(e.Header.Count) - 1
	first, err := r.Item(1)
	if err != nil {
		return 0
	}
	last, err := r.Item(lastNumber)
	if err != nil {
		return 0
	}
	newestInSlot := 0
	if last.Hash >= 0 {
		if newestInSlot, err = r.Slot(l.SlotOf(last.Hash)); err != nil {
			return 0
		}
	}
	for _, met := range [...]bool{
		first.Physical == e.Header.BeginPhysical,
		first.Previous == 0,
		last.Physical == e.Header.EndPhysical,
		newestInSlot == lastNumber,
	} {
		if met {
			n++
		}
	}
	return n
}
