package torture

import (
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// compareBatches checks that each batch of one child process is stored completely and contiguously,
// or not at all. After a power failure, a prefix of a batch is also allowed.
func compareBatches(v *violations, batches [][]put, powerFailed bool, byID map[recordID]storedRecord) {
	for _, batch := range batches {
		storedCount := 0
		var previousEnd int64
		for i, p := range batch {
			r, ok := byID[recordID{p.ID, plain}]
			if !ok {
				continue
			}
			contiguous := storedCount == i && r.Offset == previousEnd
			if i > 0 && !contiguous {
				v.add("%v at log offset %d does not follow the earlier messages of its batch", r.ID, r.Offset)
			}
			storedCount++
			previousEnd = r.end()
		}
		partial := storedCount > 0 && storedCount < len(batch)
		if partial && !powerFailed {
			v.add("only %d of the %d messages in the batch of %v are stored", storedCount, len(batch), batch[0].ID)
		}
	}
}

// batchTimeout is how long a child waits for a batch in which to die. It is then killed anyway.
const batchTimeout = 200 * time.Millisecond

// A batchCutter kills the process while a batch is being written. That takes microseconds, so a kill
// at a random time would almost never hit it. It is safe for concurrent use.
//
// The kill point is a page boundary within the batch. A write call ends there, as it can in a real
// kill. An append through the mapping faults there, and the process dies at the next write call,
// before the store can clean up.
type batchCutter struct {
	mmap.Mapper
	buffers bool        // the store appends to transient buffers
	kill    func()      // does not return
	armed   atomic.Bool // the kill is due

	mu    sync.Mutex
	files map[int64]*cuttableFile // the mapped commit log files by log offset; guarded by mu
}

// Map implements mmap.Mapper. It wraps and remembers the mappings of commit log files.
func (c *batchCutter) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := c.Mapper.Map(f, length, p)
	base, nameErr := strconv.ParseInt(filepath.Base(f.Name()), 10, 64)
	isLog := nameErr == nil && filepath.Base(filepath.Dir(f.Name())) == "commitlog"
	if err != nil || !isLog {
		return region, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.files[base] = &cuttableFile{Region: region, cutter: c, base: base}
	return c.files[base], nil
}

// setKillPoint arranges for the process to die while it appends a batch at a log offset. The kill
// point is the last page boundary in the batch, and the mapping is write-protected from there on.
//
// It does nothing if the batch starts a new file, if the batch has no page boundary after its first
// record, or if the file already has a kill point.
func (c *batchCutter) setKillPoint(batch []message.Message, offset, fileBytes int64) error {
	batchStart := offset % fileBytes
	batchEnd := batchStart
	var firstRecordEnd int64
	for i := range batch {
		plan, err := message.Prepare(&batch[i], message.Limits{})
		if err != nil {
			return err
		}
		batchEnd += int64(plan.Size)
		if i == 0 {
			firstRecordEnd = batchEnd
		}
	}
	killPoint := batchEnd - batchEnd%int64(os.Getpagesize())

	c.mu.Lock()
	defer c.mu.Unlock()
	file := c.files[offset-batchStart]
	fits := file != nil && batchStart > 0 && batchEnd < fileBytes
	if !fits || killPoint <= firstRecordEnd || file.killPoint.Load() > 0 {
		return nil
	}
	file.killPoint.Store(killPoint)
	return mmap.WriteProtect(file.Bytes()[killPoint:])
}

// A cuttableFile is the mapping of a commit log file in which a batchCutter can set a kill point.
type cuttableFile struct {
	mmap.Region
	cutter    *batchCutter
	base      int64
	killPoint atomic.Int64 // position in the file, or 0 for none
}

// WriteAt writes to the file, but kills the process if the append has reached the kill point.
func (f *cuttableFile) WriteAt(p []byte, off int64) (int, error) {
	killPoint := f.killPoint.Load()
	switch {
	case killPoint > 0 && !f.cutter.buffers: // appends use the mapping, so this is the cleanup
		f.cutter.kill()
	case off < killPoint && killPoint < off+int64(len(p)): // this write crosses the kill point
		_, _ = f.Region.WriteAt(p[:killPoint-off], off) // a failed or short write is fine too
		f.cutter.kill()
	}
	return f.Region.WriteAt(p, off)
}

func (f *cuttableFile) Unmap() error {
	f.cutter.mu.Lock()
	delete(f.cutter.files, f.base)
	f.cutter.mu.Unlock()
	return f.Region.Unmap()
}
