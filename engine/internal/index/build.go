package index

import "fmt"

// A buildBuffer buffers a new index file in memory while recovery builds the index and no search
// runs.
//
// Keys hash to random slots, and the page fault on the first write to each mapped page costs twice
// as much as the rest of a Put. The slots are therefore collected in memory and written once, and
// items are written in large batches. The header is written last, so a crash leaves a file that
// appears empty, which the next recovery deletes.
type buildBuffer struct {
	head  []byte // the file header
	slots *slotTable
	items []byte // items not yet written to the file; fixed capacity
}

// bufferItemBytes is the size of a batch of items written to the file at once.
const bufferItemBytes = 10_000 * ItemBytes

func newBuildBuffer(l Layout, head []byte) (*buildBuffer, error) {
	slots, err := newSlotTable(l)
	if err != nil {
		return nil, err
	}
	return &buildBuffer{head: head, slots: slots, items: make([]byte, 0, bufferItemBytes)}, nil
}

// release unmaps the slot table. It does nothing if b is nil.
func (b *buildBuffer) release() error {
	if b == nil {
		return nil
	}
	return b.slots.release()
}

// BeginBuild makes the set buffer new files in memory until EndBuild, which speeds up recovery. No
// search may run in between. Both methods must be called by the writer.
func (s *Set) BeginBuild() { s.building = true }

// EndBuild writes the data buffered since BeginBuild to the files. It must be called before any
// search. If it fails, the index must be rebuilt.
func (s *Set) EndBuild() error {
	s.building = false
	for _, f := range s.Files() {
		if err := f.finish(); err != nil {
			return err
		}
	}
	return nil
}

// room returns buffer space for the next item, first writing out the buffer if it is full.
func (f *File) room() ([]byte, error) {
	if len(f.buffer.items) == cap(f.buffer.items) {
		if err := f.writeItems(); err != nil {
			return nil, err
		}
	}
	at := len(f.buffer.items)
	f.buffer.items = f.buffer.items[:at+ItemBytes]
	return f.buffer.items[at:], nil
}

// writeItems writes the buffered items to the file.
func (f *File) writeItems() error {
	if f.buffer == nil || len(f.buffer.items) == 0 {
		return nil
	}
	first := int(f.count.Load()) - len(f.buffer.items)/ItemBytes
	if err := f.seg.Write(f.buffer.items, int64(f.layout.itemAt(first))); err != nil {
		return fmt.Errorf("index: write items: %w", err)
	}
	f.buffer.items = f.buffer.items[:0]
	return nil
}

// finish writes the buffered items, slots and header to the file and frees the buffer. It does
// nothing if the file is not buffered.
func (f *File) finish() error {
	if f.buffer == nil {
		return nil
	}
	if err := f.writeItems(); err != nil {
		return err
	}
	if err := f.buffer.slots.writeTo(f); err != nil {
		return fmt.Errorf("index: write slots: %w", err)
	}
	if err := f.seg.Write(f.buffer.head, 0); err != nil {
		return fmt.Errorf("index: write header: %w", err)
	}
	return f.dropBuffer()
}

// dropBuffer frees the file's buffer without writing it.
func (f *File) dropBuffer() error {
	kept := f.buffer
	f.buffer = nil
	return kept.release()
}
