package blockcache

import (
	"iter"
	"sync"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// minEvictablePages is the number of evictable pages that the memory keeps before it reuses their
// frames. They serve readers that announce a page shortly after it was read.
const minEvictablePages = 8 << 20 / pageBytes

// An extent is a range of a file.
type extent struct {
	file      *segment.File
	pos, size int64
}

// blockPos returns the file position of the block in which e starts.
func (e extent) blockPos() int64 { return e.pos &^ (BlockBytes - 1) }

// blockOffset returns the log offset of the block in which e starts.
func (e extent) blockOffset() int64 { return e.file.Base() + e.blockPos() }

// overlap intersects e with the file positions [pos, pos+n). The result is relative to pos. For
// example, if e covers [90, 130), then overlap(100, 50) is [0, 30).
func (e extent) overlap(pos, n int64) (from, to int64) {
	return max(e.pos-pos, 0), min(e.pos+e.size-pos, n)
}

// A block is the state of BlockBytes of a file. It is forgotten when unused; see listOrForget.
type block struct {
	file *segment.File
	pos  int64

	wanted, present pageSet            // referenced by a reader (see memory.markWanted), and in memory
	queued, loading pageSet            // waiting for a request, and being read by one
	wantCounts      [blockPages]uint32 // number of extents that want each page
	frames          [blockPages]int32  // where each present page is

	inEvictionList bool      // see memory.evictionList
	loaded         sync.Cond // signals that pages have left queued or loading
}

func (b *block) offset() int64 { return b.file.Base() + b.pos }

// pagePos returns the file position of one of the block's pages.
func (b *block) pagePos(page int) int64 { return b.pos + int64(page)*pageBytes }

// evictable returns the pages that are in memory but not wanted.
func (b *block) evictable() pageSet { return b.present &^ b.wanted }

// absent returns the subset of pages that is neither in memory nor being read.
func (b *block) absent(pages pageSet) pageSet { return pages &^ (b.present | b.loading) }

// A memory holds the pages of blocks in frames. A frame is free, holds an evictable page, or is
// reserved because it holds a wanted page or is being read into.
type memory struct {
	mu        *sync.Mutex // guards the memory and its blocks
	maxFrames int
	region    mmap.Region // nil until a frame is needed

	blocks           map[int64]*block // by log offset
	evictionList     []*block         // includes all blocks with evictable pages, oldest first
	freeFrames       []int32
	everUsedFrames   int
	reservedFrames   int
	wantedPages      int // pages, present or not
	wantedBlocks     int // blocks with such pages
	speculativePages int // pages that were loaded for reads that nobody had announced
}

// availableFrames returns the number of frames that can be taken.
func (m *memory) availableFrames() int { return m.maxFrames - m.reservedFrames }

// canReadAhead reports whether n frames may be taken for pages that no reader is waiting for. An
// eighth of all frames must remain available afterwards.
func (m *memory) canReadAhead(n int) bool { return m.availableFrames()-n >= m.maxFrames/8 }

// blocksOf yields each block that e overlaps, with the pages of that block that e covers. A missing
// block is created first. It is forgotten again if the loop body leaves it unused.
func (m *memory) blocksOf(e extent) iter.Seq2[*block, pageSet] {
	return func(yield func(*block, pageSet) bool) {
		for pos := e.blockPos(); pos < e.pos+e.size; pos += BlockBytes {
			b := m.blocks[e.file.Base()+pos]
			if b == nil {
				b = &block{file: e.file, pos: pos, loaded: sync.Cond{L: m.mu}}
				m.blocks[b.offset()] = b
			}
			more := yield(b, pagesCovering(e.overlap(pos, BlockBytes)))
			m.listOrForget(b)
			if !more {
				return
			}
		}
	}
}

// listOrForget adds b to the eviction list if it has evictable pages, or forgets b if it is unused.
// It must be called after each change to the page sets of b.
func (m *memory) listOrForget(b *block) {
	switch {
	case b.inEvictionList: // evictOldest will check b again
	case b.evictable() != noPages:
		b.inEvictionList = true
		m.evictionList = append(m.evictionList, b)
	case b.wanted|b.queued|b.loading == noPages:
		delete(m.blocks, b.offset())
	}
}

// markWanted adds a reference to each page of e, which protects the page from eviction until
// unmarkWanted is called. It does not load the pages.
func (m *memory) markWanted(e extent) {
	for b, pages := range m.blocksOf(e) {
		if b.wanted == noPages {
			m.wantedBlocks++
		}
		newlyWanted := pages &^ b.wanted
		m.wantedPages += newlyWanted.len()
		m.reservedFrames += (newlyWanted & b.present).len() // these frames are no longer evictable
		b.wanted |= pages
		for page := range pages.all {
			b.wantCounts[page]++
		}
	}
}

// unmarkWanted drops the references that markWanted added to the pages of e. A page without
// references may be evicted.
func (m *memory) unmarkWanted(e extent) {
	for b, pages := range m.blocksOf(e) {
		var unwantedPages pageSet
		for page := range pages.all {
			b.wantCounts[page]--
			if b.wantCounts[page] == 0 {
				unwantedPages |= 1 << page
			}
		}
		b.wanted &^= unwantedPages
		if b.wanted == noPages {
			m.wantedBlocks--
		}
		m.wantedPages -= unwantedPages.len()
		m.reservedFrames -= (unwantedPages & b.present).len() // these frames become evictable
	}
}

// appendTo appends the bytes of e to a buffer. If a page is not present, it returns the buffer
// unchanged and false.
func (m *memory) appendTo(buffer []byte, e extent) (_ []byte, ok bool) {
	originalLen := len(buffer)
	for b, pages := range m.blocksOf(e) {
		if missingPages := pages &^ b.present; missingPages != noPages {
			return buffer[:originalLen], false
		}
		for page := range pages.all {
			from, to := e.overlap(b.pagePos(page), pageBytes)
			buffer = append(buffer, m.frame(b.frames[page])[from:to]...)
		}
	}
	return buffer, true
}

// frame returns the bytes of the frame with index i.
func (m *memory) frame(i int32) []byte {
	start := int64(i) * pageBytes
	return m.region.Bytes()[start : start+pageBytes]
}

// canTakeFrames reports whether takeFrame can supply n frames (page-sized buffers). It maps the
// cache's memory on first use.
func (m *memory) canTakeFrames(n int) bool {
	if m.region == nil {
		size := int64(m.maxFrames) * pageBytes
		region, err := mmap.Anonymous(size)
		if err != nil {
			return false // readers then bypass the cache
		}
		_ = region.Advise(0, size, mmap.SmallPage) // only a hint; the first touch of a huge page is slow
		m.region = region
	}
	return n <= m.availableFrames()
}

// takeFrame reserves a frame, the buffer for one page, and returns its index. The caller must have
// checked canTakeFrames.
//
// If no frame is free, takeFrame either grows the cache or evicts pages that
// no reader currently wants. It prefers to grow while there are few evictable pages, because they
// may serve later readers.
func (m *memory) takeFrame() int32 {
	for len(m.freeFrames) == 0 {
		evictableFrames := m.everUsedFrames - m.reservedFrames
		evictableTarget := minEvictablePages + m.speculativePages
		canGrow := m.everUsedFrames < m.maxFrames
		if canGrow && evictableFrames < evictableTarget {
			m.freeFrames = append(m.freeFrames, int32(m.everUsedFrames))
			m.everUsedFrames++
		} else {
			m.evictOldest() // may free nothing, if the block's pages are wanted again
		}
	}
	frame := m.freeFrames[len(m.freeFrames)-1]
	m.freeFrames = m.freeFrames[:len(m.freeFrames)-1]
	m.reservedFrames++
	return frame
}

// evictOldest takes the oldest block off the eviction list, which must not be empty. It evicts
// the block's pages that no reader wants, and adds their frames to the free list.
func (m *memory) evictOldest() {
	b := m.evictionList[0]
	m.evictionList = m.evictionList[1:]
	for page := range b.evictable().all {
		m.freeFrames = append(m.freeFrames, b.frames[page])
	}
	b.present &^= b.evictable()
	b.inEvictionList = false
	m.listOrForget(b)
}

// finishRead records the result of reading one page of b into a frame (a buffer from takeFrame). If
// keep is true, the frame now holds that page of the cache. It stays reserved, and so safe from
// eviction, only if a reader wants the page. If keep is false, the frame returns to the free list.
func (m *memory) finishRead(frame int32, b *block, page int, keep bool) {
	if keep {
		b.frames[page] = frame
		b.present |= 1 << page
	} else {
		m.freeFrames = append(m.freeFrames, frame)
	}
	staysReserved := keep && b.wantCounts[page] > 0
	if !staysReserved {
		m.reservedFrames--
	}
}

// reset forgets all blocks and returns the frames to the system. No read may be in progress.
func (m *memory) reset() {
	if m.region != nil {
		_ = m.region.Unmap() // cannot fail for a whole anonymous mapping
	}
	*m = memory{mu: m.mu, maxFrames: m.maxFrames, blocks: make(map[int64]*block)}
}
