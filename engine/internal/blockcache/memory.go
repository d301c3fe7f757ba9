package blockcache

import (
	"iter"
	"sync"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// leastSpare is the number of spare pages that the memory keeps before it reuses their frames. They
// serve readers that announce a page shortly after it was read.
const leastSpare = 8 << 20 / pageBytes

// An extent is a range of a file.
type extent struct {
	file      *segment.File
	pos, size int64
}

func (e extent) offset() int64 { return e.file.Base() + e.pos }

// blockPos returns the file position of the block in which e starts.
func (e extent) blockPos() int64 { return e.pos &^ (BlockBytes - 1) }

// blockOffset returns the log offset of the block in which e starts.
func (e extent) blockOffset() int64 { return e.file.Base() + e.blockPos() }

// within returns the part of e that lies in the file positions [pos, pos+n), counted from pos.
func (e extent) within(pos, n int64) (from, to int64) {
	return max(e.pos-pos, 0), min(e.pos+e.size-pos, n)
}

// A block is the state of BlockBytes of a file. It exists while any of its pages is in a set.
type block struct {
	file *segment.File
	pos  int64

	wanted, present pageSet
	needed, loading pageSet            // waiting for a request, and being read by one
	wants           [blockPages]uint32 // number of extents that want each page
	frames          [blockPages]int32  // where each present page is

	replaceable bool      // the block is in memory.replaceable
	loaded      sync.Cond // signals that pages have left needed or loading
}

func (b *block) offset() int64 { return b.file.Base() + b.pos }

// pagePos returns the file position of one of the block's pages.
func (b *block) pagePos(page int) int64 { return b.pos + int64(page)*pageBytes }

// spare returns the pages that are in memory but not wanted.
func (b *block) spare() pageSet { return b.present &^ b.wanted }

// absent returns those of the given pages that are neither in memory nor on their way.
func (b *block) absent(pages pageSet) pageSet { return pages &^ (b.present | b.loading) }

// A memory holds the pages of blocks in frames. A frame is free, holds a spare page, or is reserved
// because it holds a wanted page or is being read into.
type memory struct {
	mu       *sync.Mutex // guards the memory and its blocks
	capacity int         // frames
	region   mmap.Region // nil until a frame is needed

	blocks       map[int64]*block // by log offset
	replaceable  []*block         // includes all blocks with spare pages, oldest first
	free         []int32
	used         int // frames that have ever been taken
	reserved     int // frames
	wanted       int // pages, present or not
	wantedBlocks int // blocks with such pages
	guessed      int // pages that were loaded for reads that nobody had announced
}

// room returns the number of frames that can be taken.
func (m *memory) room() int { return m.capacity - m.reserved }

// ample reports whether n frames may be taken for pages that no reader is waiting for.
func (m *memory) ample(n int) bool { return m.room()-n >= m.capacity/8 }

// blocksOf iterates over the blocks of an extent and its pages in each. It creates and removes
// blocks as necessary.
func (m *memory) blocksOf(e extent) iter.Seq2[*block, pageSet] {
	return func(yield func(*block, pageSet) bool) {
		for pos := e.blockPos(); pos < e.pos+e.size; pos += BlockBytes {
			b := m.blocks[e.file.Base()+pos]
			if b == nil {
				b = &block{file: e.file, pos: pos, loaded: sync.Cond{L: m.mu}}
				m.blocks[b.offset()] = b
			}
			more := yield(b, pagesCovering(e.within(pos, BlockBytes)))
			m.update(b)
			if !more {
				return
			}
		}
	}
}

// update lists b as replaceable if it has spare pages, and removes it if it has no pages at all. It
// must follow each change to the page sets of b.
func (m *memory) update(b *block) {
	switch {
	case b.replaceable: // already listed
	case b.spare() != 0:
		b.replaceable = true
		m.replaceable = append(m.replaceable, b)
	case b.wanted|b.needed|b.loading == 0:
		delete(m.blocks, b.offset())
	}
}

// want keeps the pages of e in memory, once they are there, until a call of release.
func (m *memory) want(e extent) {
	for b, pages := range m.blocksOf(e) {
		if b.wanted == 0 {
			m.wantedBlocks++
		}
		added := pages &^ b.wanted
		m.wanted += added.len()
		m.reserved += (added & b.present).len()
		b.wanted |= pages
		for page := range pages.all {
			b.wants[page]++
		}
	}
}

// release undoes one call of want.
func (m *memory) release(e extent) {
	for b, pages := range m.blocksOf(e) {
		var unwanted pageSet
		for page := range pages.all {
			b.wants[page]--
			if b.wants[page] == 0 {
				unwanted |= 1 << page
			}
		}
		b.wanted &^= unwanted
		if b.wanted == 0 {
			m.wantedBlocks--
		}
		m.wanted -= unwanted.len()
		m.reserved -= (unwanted & b.present).len()
	}
}

// appendTo appends the bytes of e to a buffer. If a page is not present, it returns the buffer
// unchanged and false.
func (m *memory) appendTo(buffer []byte, e extent) (_ []byte, ok bool) {
	before := len(buffer)
	for b, pages := range m.blocksOf(e) {
		if pages&^b.present != 0 {
			return buffer[:before], false
		}
		for page := range pages.all {
			from, to := e.within(b.pagePos(page), pageBytes)
			buffer = append(buffer, m.frame(b.frames[page])[from:to]...)
		}
	}
	return buffer, true
}

func (m *memory) frame(i int32) []byte { return m.region.Bytes()[int64(i)*pageBytes:][:pageBytes] }

// canTake reports whether n frames can be taken. It maps the memory on first use.
func (m *memory) canTake(n int) bool {
	if m.region == nil {
		size := int64(m.capacity) * pageBytes
		region, err := mmap.Anonymous(size)
		if err != nil {
			return false // readers continue with single reads
		}
		_ = region.Advise(0, size, mmap.SmallPage) // only a hint; the first touch of a huge page is slow
		m.region = region
	}
	return n <= m.room()
}

// take reserves a frame, which canTake has promised.
func (m *memory) take() int32 {
	for len(m.free) == 0 {
		spare := m.used - m.reserved
		if m.used < m.capacity && spare < leastSpare+m.guessed {
			m.free = append(m.free, int32(m.used))
			m.used++
		} else {
			m.freeOldestSpare()
		}
	}
	frame := m.free[len(m.free)-1]
	m.free = m.free[:len(m.free)-1]
	m.reserved++
	return frame
}

// freeOldestSpare frees the frames of the spare pages of the oldest replaceable block.
func (m *memory) freeOldestSpare() {
	b := m.replaceable[0]
	m.replaceable = m.replaceable[1:]
	for page := range b.spare().all {
		m.free = append(m.free, b.frames[page])
	}
	b.present &= b.wanted
	b.replaceable = false
	m.update(b)
}

// put ends the reservation by take. If the frame has been filled, it becomes a page of b.
func (m *memory) put(frame int32, b *block, page int, filled bool) {
	if filled {
		b.frames[page] = frame
		b.present |= 1 << page
	} else {
		m.free = append(m.free, frame)
	}
	if !filled || b.wants[page] == 0 {
		m.reserved--
	}
}

// reset forgets all blocks and returns the frames to the system. No read may be in progress.
func (m *memory) reset() {
	if m.region != nil {
		_ = m.region.Unmap() // cannot fail for a whole anonymous mapping
	}
	*m = memory{mu: m.mu, capacity: m.capacity, blocks: make(map[int64]*block)}
}
