package segment

import "commitlab/engine/mmap"

// A View is a read-only range of a mapped file, which holds a reference to that file, or a copy of
// such a range on the heap. Its bytes are valid until Release. The zero View is empty.
//
// A View has a single owner. Copying the struct does not add a reference, so only one of the copies
// may be released. For that reason package engine does not expose Views to its users.
type View struct {
	// The compiler keeps a struct in registers only up to four words. A fifth made Get much slower.
	file  *File // nil if bytes is a copy on the heap
	bytes []byte
}

// HeapView returns a view of bytes on the heap, which must not be modified afterwards.
func HeapView(b []byte) View { return View{bytes: b} }

// Bytes returns the contents of the view. The slice is valid until Release and must not be
// modified.
func (v *View) Bytes() []byte { return v.bytes }

// Release releases the view's reference to its file. A second call on the same View does nothing.
// Never release both a View and its copy: that panics, or takes another reader's reference.
func (v *View) Release() {
	f := v.file
	v.file, v.bytes = nil, nil
	if f != nil {
		f.release()
	}
}

// Clip shortens the view to its first n bytes.
func (v *View) Clip(n int) { v.bytes = v.bytes[:n:n] }

// Touch reads one byte from every page of the view, so that an unreadable page causes an error now
// rather than a fault later.
func (v *View) Touch() (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	Touch(v.bytes)
	return nil
}

// Touch reads one byte from every page of b to fault the pages in. To keep the compiler from
// removing the reads, it returns a meaningless sum and must not be inlined.
//
//go:noinline
func Touch(b []byte) (sum byte) {
	for i := 0; i < len(b); i += pageBytes {
		sum ^= b[i]
	}
	if n := len(b); n > 0 { // the loop can miss the last page if b is not page-aligned
		sum ^= b[n-1]
	}
	return sum
}
