package torture

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine"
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
			r, ok := byID[recordID{p.ID, kindPlain}]
			if !ok {
				continue
			}
			allEarlierStored := storedCount == i
			contiguous := allEarlierStored && r.Offset == previousEnd
			if i > 0 && !contiguous {
				v.failf("%v at log offset %d does not follow the earlier messages of its batch", r.ID, r.Offset)
			}
			storedCount++
			previousEnd = r.end()
		}
		partial := storedCount > 0 && storedCount < len(batch)
		if partial && !powerFailed {
			v.failf("only %d of the %d messages in the batch of %v are stored", storedCount, len(batch), batch[0].ID)
		}
	}
}

// batchTimeout is how long a child waits for a batch in which to die. It is then killed anyway.
const batchTimeout = 200 * time.Millisecond

// A batchKiller kills the process while a batch or a huge body is being written. That takes
// microseconds, so a kill at a random time would almost never hit it. It is safe for concurrent use.
//
// The kill point is a page boundary within the batch. A write call ends there, as it can in a real
// kill. An append through the mapping faults there, and the process dies at the next write call,
// before the store can clean up.
type batchKiller struct {
	mmap.Mapper
	usesBuffers bool   // the store appends to transient buffers
	kill        func() // does not return
	killDue     atomic.Bool
	reporter    *reporter

	mu    sync.Mutex
	files map[int64]*cuttableFile // the mapped commit log files by log offset; guarded by mu
}

// Map implements mmap.Mapper. It wraps and remembers the mappings of commit log files.
func (c *batchKiller) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := c.Mapper.Map(f, length, p)
	if err != nil {
		return region, err
	}
	// The name of a commit log file is the log offset at which it starts.
	logOffset, nameErr := strconv.ParseInt(filepath.Base(f.Name()), 10, 64)
	isLog := nameErr == nil && filepath.Base(filepath.Dir(f.Name())) == "commitlog"
	if !isLog {
		return region, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.files[logOffset] = &cuttableFile{Region: region, killer: c, logOffset: logOffset}
	return c.files[logOffset], nil
}

// setKillPoint arranges for the process to die partway through a batch that is about to be appended
// at logOffset. The kill point is the last page boundary within the batch. The mapping is
// write-protected from there on, so that the append cannot pass it. cuttableFile.WriteAt does the
// actual kill.
//
// If the batch is unsuitable, setKillPoint does nothing, so that a later batch can be tried.
func (c *batchKiller) setKillPoint(batch []message.Message, logOffset int64, o engine.Options) error {
	fileBytes := o.CommitLogFileBytes
	firstRecordBytes, batchBytes, err := encodedSizes(batch, message.Limits{AppendCRC: !o.DisableAppendCRC})
	if err != nil {
		return err
	}
	startInFile := logOffset % fileBytes
	endInFile := startInFile + batchBytes
	fileLogOffset := logOffset - startInFile
	killPointInFile := endInFile - endInFile%int64(os.Getpagesize())

	c.mu.Lock()
	defer c.mu.Unlock()
	file := c.files[fileLogOffset]
	switch {
	case file == nil: // the file is not mapped
		return nil
	case startInFile == 0 || endInFile >= fileBytes: // the batch starts a new file
		return nil
	case killPointInFile <= startInFile+firstRecordBytes && len(batch[0].Body) < hugeBodyBytes:
		// There is no page boundary after the first record, which is too small to be cut itself.
		return nil
	case file.killPoint.Load() > 0: // the file already has a kill point
		return nil
	}
	file.killPoint.Store(killPointInFile)
	return mmap.WriteProtect(file.Bytes()[killPointInFile:])
}

// encodedSizes returns the bytes that the first record and the whole batch take in the commit log.
func encodedSizes(batch []message.Message, limits message.Limits) (first, total int64, err error) {
	for i := range batch {
		plan, err := message.Prepare(&batch[i], limits)
		if err != nil {
			return 0, 0, err
		}
		if i == 0 {
			first = int64(plan.Size)
		}
		total += int64(plan.Size)
	}
	return first, total, nil
}

// A cuttableFile is the mapping of a commit log file in which a batchKiller can set a kill point.
type cuttableFile struct {
	mmap.Region
	killer    *batchKiller
	logOffset int64
	killPoint atomic.Int64 // position in the file, or 0 for none
}

// These conditions appear in the summary.
const (
	bulkLoadReached  = "bulk load with pwrite"
	killedInBulkLoad = "kill within a pwrite of a bulk load"
)

// WriteAt writes to the file, unless the store has reached f.killPoint, a position in the middle of
// a batch. It then kills the process, which leaves that batch partly written.
func (f *cuttableFile) WriteAt(p []byte, off int64) (int, error) {
	killPoint := f.killPoint.Load() // 0 if none is set
	onlyZeros := bytes.Count(p, []byte{0}) == len(p)
	isBulkLoad := !onlyZeros && !f.killer.usesBuffers && len(p) >= minBulkBodyBytes
	f.killer.reporter.reportCoveredIf(bulkLoadReached, isBulkLoad)
	switch {
	case killPoint == 0:
	case onlyZeros && !f.killer.usesBuffers:
		// The mapping is write-protected from the kill point on. These zeros mean that an append has
		// faulted there, and the store is cleaning up.
		f.killer.kill()
	case off <= killPoint && killPoint < off+int64(len(p)): // this write crosses the kill point
		_, _ = f.Region.WriteAt(p[:killPoint-off], off) // a failed or short write is fine too
		f.killer.reporter.reportCoveredIf(killedInBulkLoad, isBulkLoad)
		f.killer.kill()
	}
	return f.Region.WriteAt(p, off)
}

func (f *cuttableFile) Unmap() error {
	f.killer.mu.Lock()
	delete(f.killer.files, f.logOffset)
	f.killer.mu.Unlock()
	return f.Region.Unmap()
}
