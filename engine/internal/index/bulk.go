package index

import "fmt"

// A bulk is the part of a new file that is kept in memory while the index is built
// from the log, before any search. The slots of the keys lie anywhere, and a
// first store to each page of a mapping costs the system twice as much as all else in a
// put: so slots are collected in memory and written at once, and items some thousand at
// a time. The header comes last. A process that is killed before leaves a file without
// items, which the next Load sets aside.
type bulk struct {
	head  []byte // the header
	slots *slotTable
	items []byte // the last ones, not in the file yet; never grows
}

// bulkItemBytes is how many bytes of items are written at a time.
const bulkItemBytes = 10_000 * ItemBytes

func newBulk(l Layout, head []byte) (*bulk, error) {
	slots, err := newSlotTable(l)
	if err != nil {
		return nil, err
	}
	return &bulk{head: head, slots: slots, items: make([]byte, 0, bulkItemBytes)}, nil
}

// release unmaps the memory. A nil bulk has none.
func (b *bulk) release() error {
	if b == nil {
		return nil
	}
	return b.slots.release()
}

// BeginBuild keeps what is put into new files in memory until EndBuild, for recovery:
// no search may run meanwhile. The writer calls both.
func (s *Set) BeginBuild() { s.building = true }

// EndBuild writes to the files what BeginBuild kept in memory. It must be called before
// any search; after an error the index is to be built again.
func (s *Set) EndBuild() error {
	s.building = false
	for _, f := range s.Files() {
		if err := f.finish(); err != nil {
			return err
		}
	}
	return nil
}

// room returns the bytes of the next item, which are in memory.
func (f *File) room() ([]byte, error) {
	if len(f.bulk.items) == cap(f.bulk.items) {
		if err := f.writeItems(); err != nil {
			return nil, err
		}
	}
	at := len(f.bulk.items)
	f.bulk.items = f.bulk.items[:at+ItemBytes]
	return f.bulk.items[at:], nil
}

// writeItems writes the items that are only in memory.
func (f *File) writeItems() error {
	if f.bulk == nil || len(f.bulk.items) == 0 {
		return nil
	}
	first := int(f.count.Load()) - len(f.bulk.items)/ItemBytes
	if err := f.seg.Write(f.bulk.items, int64(f.layout.itemAt(first))); err != nil {
		return fmt.Errorf("index: write items: %w", err)
	}
	f.bulk.items = f.bulk.items[:0]
	return nil
}

// finish writes all that is only in memory. Without a bulk there is nothing to do.
func (f *File) finish() error {
	if f.bulk == nil {
		return nil
	}
	if err := f.writeItems(); err != nil {
		return err
	}
	if err := f.bulk.slots.writeTo(f); err != nil {
		return fmt.Errorf("index: write slots: %w", err)
	}
	if err := f.seg.Write(f.bulk.head, 0); err != nil {
		return fmt.Errorf("index: write header: %w", err)
	}
	return f.dropBulk()
}

// dropBulk drops what is only in memory.
func (f *File) dropBulk() error {
	kept := f.bulk
	f.bulk = nil
	return kept.release()
}
