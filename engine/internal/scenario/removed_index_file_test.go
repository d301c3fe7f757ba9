package scenario

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
)

// sparseKeys returns a store with three full index files. Each has four messages with the key
// "all", and follows thousands of records without keys.
func sparseKeys(t *testing.T) (*Store, Options) {
	o := small(Options{CommitLogFileBytes: 256 << 10, ConsumeQueueFileBytes: 400_000, IndexSlots: 10, IndexItems: 5})
	s := openUnaudited(t, scratch(t), o, "the caller changes its files")
	for range 3 {
		for range 5000 {
			put(t, s, newMessage("t", 0, "no key"))
		}
		for i := range 4 {
			put(t, s, keyedMessage("t", "", "all", body(i)))
		}
	}
	checkpointAll(t, s)
	return s, o
}

func TestOpen_RebuildsRemovedIndexFilesAfterManyRecordsWithoutKeys(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s, o := sparseKeys(t)
	for _, state := range []string{"killed", "closed", "no checkpoint"} {
		if state != "killed" {
			noErrors(t, s.Close())
		}
		for _, removed := range [][]int{{0}, {1}, {2}, {0, 1}, {0, 2}, {0, 1, 2}} {
			t.Run(fmt.Sprint(state, removed), func(t *testing.T) {
				dir := storedir.Layout(kill(t, s))
				if state == "no checkpoint" {
					remove(t, dir.CheckpointPath())
				}
				files := names(t, dir.IndexDir())
				for _, i := range removed {
					remove(t, filepath.Join(dir.IndexDir(), files[i]))
				}
				again := openUnaudited(t, string(dir), o, "only its keys matter")
				if n, err := countKey(again, "all"); n != 12 || err != nil {
					t.Errorf("got %d messages and %v, want 12", n, err)
				}
			})
		}
	}
}

// A search for keys would meet the corrupt first record, and the index would be rebuilt.
func TestOpen_DoesNotSearchTheLogIfNoIndexFileIsMissing(t *testing.T) {
	t.Parallel()
	s, o := sparseKeys(t)
	stopService(s, "checkpoint")
	put(t, s, keyedMessage("t", "", "all", "starts a file that the checkpoint does not cover"))
	dispatched(t, s)
	killed := kill(t, s)
	noErrors(t, s.Close())
	for _, dir := range []string{killed, dirOf(s)} {
		patch(t, dir, o.CommitLogFileBytes, 0, func(b []byte) { clear(b[:8]) })
		before := names(t, storedir.Layout(dir).IndexDir())
		again := openUnaudited(t, dir, o, "its log is corrupt")
		if after := names(t, layoutOf(again).IndexDir()); !slices.Equal(before, after) {
			t.Errorf("the index files %v were replaced by %v", before, after)
		}
	}
}
