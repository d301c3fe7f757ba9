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

// compareBatches checks what is left of the batches of one child process. That must be all of a
// batch or nothing, or its first messages if a power failure could reach it.
func compareBatches(v *violations, batches [][]put, powerFailed bool, byID map[recordID]storedRecord) {
	for _, batch := range batches {
		stored := 0
		var end int64
		for i, p := range batch {
			r, ok := byID[recordID{p.ID, plain}]
			if !ok {
				continue
			}
			follows := stored == i && r.Offset == end
			if i > 0 && !follows {
				v.add("%v at log offset %d does not follow the earlier messages of its batch", r.ID, r.Offset)
			}
			stored++
			end = r.end()
		}
		partial := stored > 0 && stored < len(batch)
		if partial && !powerFailed {
			v.add("only %d of the %d messages in the batch of %v are stored", stored, len(batch), batch[0].ID)
		}
	}
}

// batchTimeout is how long a child waits for a batch in which to die. It is then killed anyway.
const batchTimeout = 200 * time.Millisecond

// A batchCutter kills the process while a batch is being written. That takes microseconds, so a kill
// at a random time would almost never hit it. It is safe for concurrent use.
//
// The cut is a page boundary within the batch. A write call ends there, as it can in a real kill. An
// append through the mapping faults there, and the process dies at the next write call, before the
// store can clean up.
type batchCutter struct {
	mmap.Mapper
	buffers bool        // the store appends to transient buffers
	kill    func()      // does not return
	armed   atomic.Bool // the kill is due

	mu    sync.Mutex
	files map[int64]*cuttableFile // the mapped commit log files by log offset; guarded by mu
}

// Map implements mmap.Mapper.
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

// aim places the cut in a batch that is about to be appended at a log offset. It does nothing if the
// batch goes to another file, or has no page boundary after its first record.
func (c *batchCutter) aim(batch []message.Message, offset, fileBytes int64) error {
	pos := offset % fileBytes
	end := pos
	var firstEnd int64
	for i := range batch {
		plan, err := message.Prepare(&batch[i], message.Limits{})
		if err != nil {
			return err
		}
		end += int64(plan.Size)
		if i == 0 {
			firstEnd = end
		}
	}
	cut := end - end%int64(os.Getpagesize())

	c.mu.Lock()
	defer c.mu.Unlock()
	file := c.files[offset-pos]
	fits := file != nil && pos > 0 && end < fileBytes
	if !fits || cut <= firstEnd || file.cut.Load() > 0 {
		return nil
	}
	file.cut.Store(cut)
	return mmap.WriteProtect(file.Bytes()[cut:])
}

// A cuttableFile is the mapping of a commit log file in which a batchCutter can place its cut.
type cuttableFile struct {
	mmap.Region
	cutter *batchCutter
	base   int64
	cut    atomic.Int64 // position in the file, or 0 for none
}

func (f *cuttableFile) WriteAt(p []byte, off int64) (int, error) {
	cut := f.cut.Load()
	switch {
	case cut > 0 && !f.cutter.buffers:
		f.cutter.kill()
	case off < cut && cut < off+int64(len(p)):
		_, _ = f.Region.WriteAt(p[:cut-off], off) // any part of it may be written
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
