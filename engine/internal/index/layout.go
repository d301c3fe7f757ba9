package index

import (
	"bytes"
	"fmt"
	"io"

	"commitlab/engine/fsutil"
)

// usualItemsPerSlot is the ratio of index items to hash slots in RocketMQ's default configuration,
// which nearly all stores keep.
const usualItemsPerSlot = DefaultItems / DefaultSlots

// Layout infers the number of hash slots and items in an index file, which its header does not
// record. Many layouts have the same file size, so each candidate is checked against the file's
// contents.
//
// It first tries the caller's guess and RocketMQ's default ratio of items to slots, which takes a
// few small reads. Finding any other layout requires reading the whole file. ok is false if the
// layout cannot be determined. For a file without items, only those two candidates are tried, and
// the first with the right file size is accepted.
func (e Listed) Layout(guess Layout) (layout Layout, ok bool, err error) {
	f, err := fsutil.Open(e.Path)
	if err != nil {
		return layout, false, fmt.Errorf("index: %w", err)
	}
	defer f.Close()
	const slotWithItemsBytes = SlotBytes + usualItemsPerSlot*ItemBytes // one slot and its share of the items
	usualSlots := int((e.Bytes - HeaderBytes) / slotWithItemsBytes)
	for _, candidate := range []Layout{guess, {Slots: usualSlots, Items: usualItemsPerSlot * usualSlots}} {
		if candidate.Check() != nil || candidate.FileBytes() != e.Bytes {
			continue
		}
		score := e.layoutScore(candidate, f)
		// A file that is still being filled may fail one check even with the right layout, because
		// its slots are not written yet.
		failsOneCheck := score == perfectScore-1
		unfinished := failsOneCheck && e.looksUnfinished(candidate, f)
		if e.Empty() || score == perfectScore || unfinished {
			return candidate, true, nil
		}
		if failsOneCheck && !ok { // keep the first near fit as a fallback
			layout, ok = candidate, true
		}
	}
	guessNearlyFits := ok && layout == guess
	if e.Empty() || guessNearlyFits {
		return layout, ok, nil
	}
	contents, err := fsutil.ReadFile(e.Path)
	if err != nil {
		return Layout{}, false, fmt.Errorf("index: %w", err)
	}
	if other, found := e.searchLayout(contents, guess); found {
		return other, true, nil
	}
	return layout, ok, nil
}

// searchLayout finds the numbers of slots and items in an index file with the contents b. It tries
// every layout that gives the right file size, and returns the first that passes all consistency
// checks.
//
// A file that is still being filled may fail one check, because its slots are not written yet. If
// only such matches exist, searchLayout returns the one with the most slots.
func (e Listed) searchLayout(b []byte, guess Layout) (best Layout, ok bool) {
	reader := bytes.NewReader(b)
	for slotCount := 1; HeaderBytes+slotCount*SlotBytes < len(b); slotCount++ {
		bytesForItems := len(b) - HeaderBytes - slotCount*SlotBytes
		layout := Layout{Slots: slotCount, Items: bytesForItems / ItemBytes}
		if layout.FileBytes() != int64(len(b)) || !e.itemCountFits(layout) {
			continue
		}
		if last := layout.Item(b, e.Header.items()); last.Physical != e.Header.EndPhysical {
			continue // this cheap test rules out most layouts
		}
		score := e.layoutScore(layout, reader)
		failsOneCheck := score == perfectScore-1
		unfinished := failsOneCheck && e.looksUnfinished(layout, reader)
		consistent := score == perfectScore || unfinished
		// If the caller's guess also gives the right size, this may be a corrupt file with the
		// guessed layout. Overrule the guess only after checking every item.
		if consistent && guess.FileBytes() == e.Bytes {
			onFault := func(string) { consistent = false }
			layout.Audit(b, unfinished, onFault)
		}
		if !consistent {
			continue
		}
		if !unfinished {
			return layout, true
		}
		best, ok = layout, true // keep looking: with too few slots, some slots can pass for items
	}
	return best, ok
}

// itemCountFits reports whether the item count in the file's header is at least one and fits the
// given layout.
func (e Listed) itemCountFits(l Layout) bool {
	return e.Header.Count > emptyCount && int(e.Header.Count) <= l.Items
}

// looksUnfinished reports whether the file looks partly filled when read with the given layout: it
// is not full, item 0 is zero, and item 1 has the header's begin offset. The slots are not checked,
// because the writer of such a file keeps them in memory. An unreadable file gives false.
func (e Listed) looksUnfinished(l Layout, file io.ReaderAt) bool {
	var b [2 * ItemBytes]byte
	_, err := file.ReadAt(b[:], int64(l.itemPosition(0)))
	if err != nil || int(e.Header.Count) >= l.Items {
		return false
	}
	unusedItem, firstItem := DecodeItem(b[:]), DecodeItem(b[ItemBytes:])
	return unusedItem == Item{} && firstItem != Item{} && firstItem.Physical == e.Header.BeginPhysical
}

// perfectScore is the score of a candidate file layout that passes all four consistency checks of
// layoutScore.
const perfectScore = 4

// layoutScore rates how well a candidate layout fits an index file, from 0 to 4. It returns 0 if
// the item count does not fit or the file cannot be read. Each of these checks is worth one point:
//
//	the first item has the header's begin offset
//	the first item has no predecessor in its hash chain
//	the last item has the header's end offset
//	the last item's hash slot points at that item
func (e Listed) layoutScore(l Layout, file io.ReaderAt) (score int) {
	if !e.itemCountFits(l) {
		return 0
	}
	r := Reader{File: file, Layout: l}
	lastNumber := e.Header.items()
	first, err := r.Item(1)
	if err != nil {
		return 0
	}
	last, err := r.Item(lastNumber)
	if err != nil {
		return 0
	}
	newestInSlot := noItem
	if last.Hash >= 0 { // a negative hash is invalid, and fails the last check
		if newestInSlot, err = r.Slot(l.SlotOf(last.Hash)); err != nil {
			return 0
		}
	}
	for _, passed := range [...]bool{
		first.Physical == e.Header.BeginPhysical,
		first.Previous == noItem,
		last.Physical == e.Header.EndPhysical,
		newestInSlot == lastNumber,
	} {
		if passed {
			score++
		}
	}
	return score
}
