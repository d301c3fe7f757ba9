package scenario

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/index"
)

// Recovery does not read the items that the saved slots cover, so it cannot repair them.
func TestVerify_AgreesWithOpenOnItemsUnderSavedSlots(t *testing.T) {
	const slots, saved = 10, 5
	const itemsAt = index.HeaderBytes + slots*index.SlotBytes
	o := small(Options{IndexSlots: slots, IndexItems: 20})
	for item, want := range map[int]audit.Severity{saved: audit.Rebuildable, saved + 1: audit.Recoverable} {
		dir := scratch(t)
		var s *Store
		var name, path string
		addItems := func() (content []byte) {
			s = openUnaudited(t, dir, o, "its index gets corrupt")
			for i := range saved {
				put(t, s, keyedMessage("t", "", fmt.Sprint("key", i), "body"))
			}
			noErrors(t, s.Close())
			name = names(t, layoutOf(s).IndexDir())[0]
			path = filepath.Join(layoutOf(s).IndexDir(), name)
			content, err := os.ReadFile(path)
			noErrors(t, err)
			return content
		}
		savedSlots := addItems()[index.HeaderBytes:itemsAt]
		content := addItems()
		copy(content[index.HeaderBytes:], savedSlots)
		content[itemsAt+(item+1)*index.ItemBytes-1] ^= 1 // the link to the previous item
		file, checkpoint, err := layoutOf(s).OpenCheckpoint()
		noErrors(t, err)
		checkpoint.Positions.IndexSlotsSum = crc32.ChecksumIEEE(append([]byte(name), savedSlots...))
		noErrors(t, file.Save(checkpoint), file.Close())
		noErrors(t, os.WriteFile(path, content, 0o644), layoutOf(s).AbortMarker().Set())

		if got := verify(t, dir).Severity; got != want {
			t.Errorf("item %d: the fault is %s, want %s", item, got, want)
		}
		noErrors(t, openUnaudited(t, dir, o, "its index may be corrupt").Close())
		repaired := verify(t, dir).Clean()
		if repaired != (want == audit.Recoverable) {
			t.Errorf("item %d: the fault is %s, but repaired by Open: %v", item, want, repaired)
		}
	}
}
