package segment

import (
	"cmp"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

const (
	// readAheadBytes is how much a scan loads at a time. As much again is requested in the
	// background. More would only make a sync of the log wait longer for the disk.
	readAheadBytes = 1 << 20
	// minScanBytes is the shortest range that is worth system calls. It keeps them away from a
	// reader that follows the writer.
	minScanBytes = 128 << 10
	// usualWillNeedBytes is how much one MADV_WILLNEED reads at least, with Linux's default settings.
	usualWillNeedBytes = 128 << 10
)

// A ReadAhead loads mapped files in large requests for one sequential reader. The kernel's
// read-ahead cannot be relied on for that. It is off for a file that is being written or kept out
// of the page cache, and each fault then reads a single page: a few MB/s on a network disk.
//
// The zero value is ready for use. The reader may jump to another position or file at any time.
type ReadAhead struct {
	loadedFrom, loadedTo int64 // log offsets of the range that was loaded last
	requestedTo          int64 // log offset up to which the data after that range has been requested
	kernelTo             int64 // log offset up to which the kernel's read-ahead requests the data
}

// PreferKernel leaves the requests for f to the kernel's read-ahead, if that is on and large enough. It
// uses large folios, and so takes a fifth of the CPU time. The read-ahead stops short of the position
// dataEndPos, because large folios would make the flushes of later appends larger.
func (a *ReadAhead) PreferKernel(f *File, dataEndPos int64) {
	isOn := isDefault(f.opt.Advise) && !f.hasWriteAdvice.Load() && !f.noReadAhead.Load()
	// The kernel requests up to two windows ahead of the reader.
	if aheadBytes := 2 * readAheadOf(f.Path()).WindowBytes; isOn && aheadBytes >= readAheadBytes {
		a.kernelTo = f.base + dataEndPos - aheadBytes
	}
}

// Load reads ahead for a reader that needs [pos, pos+n) of f now and will continue up to
// scanEndPos, which may lie beyond the file. It waits until at least the needed range is in memory,
// and requests the following data in the background. It remembers both ranges, so that later calls
// do not repeat the work. It returns the position in f at which the reader should call it again.
//
// The caller must hold a View of f. Load is only an optimization: if it fails, the reader faults
// the pages in, and gets any error that way.
func (a *ReadAhead) Load(f *File, pos, n, scanEndPos int64) (nextLoadPos int64) {
	logOffset := f.base + pos
	alreadyLoaded := a.loadedFrom <= logOffset && logOffset+n <= a.loadedTo
	if alreadyLoaded {
		return a.loadedTo - f.base
	}
	if scanEndPos-pos < minScanBytes { // too little is left to be worth the system calls
		return scanEndPos
	}
	scanEndPos = min(scanEndPos, f.size)
	loadEndPos := min(pos+max(n, readAheadBytes), scanEndPos)
	requestPos := pos
	requestEndPos := min(loadEndPos+readAheadBytes, scanEndPos)
	withinLastRequest := a.loadedFrom <= logOffset && logOffset < a.requestedTo
	if withinLastRequest { // request only the part that is new
		requestPos = min(a.requestedTo-f.base, requestEndPos)
	}
	if f.base+requestEndPos <= a.kernelTo {
		requestEndPos = loadEndPos
	} else {
		f.StartLoading(requestPos, requestEndPos)
	}
	_ = f.LoadPages(pos, loadEndPos-pos) // blocks
	a.loadedFrom, a.loadedTo, a.requestedTo = logOffset, f.base+loadEndPos, f.base+requestEndPos
	return loadEndPos
}

// StartLoading starts to read [pos, end) into the page cache, unless all of it is there. Errors are
// ignored, because the pages can still be faulted in.
func (f *File) StartLoading(pos, end int64) {
	if cached, _ := f.Resident(pos, end-pos); !cached {
		f.Request(pos, end)
	}
}

// Request is like StartLoading, for a range that is known not to be cached.
func (f *File) Request(pos, end int64) {
	stepBytes := int64(pageBytes)
	if end > nextPage(pos) {
		stepBytes = f.willNeedBytes()
	}
	_ = f.whileMapped(func() error {
		// The kernel may shorten a request to stepBytes, counted from the start of its first page.
		// Advance by only that much, to leave no gap. Where requests overlap, the kernel skips the
		// pages that were already requested.
		for ; pos < end; pos = alignDown(pos, pageBytes) + stepBytes {
			_ = f.region.Advise(pos, min(readAheadBytes, end-pos), mmap.WillNeed)
		}
		return nil
	})
}

// readAheadOf is a variable so that tests can simulate other disks.
var readAheadOf = fsutil.ReadAheadOf

// willNeedBytes returns how much one MADV_WILLNEED is certain to read. It asks once for each file.
func (f *File) willNeedBytes() int64 {
	if f.willNeedLimit.Load() == 0 {
		limit := cmp.Or(readAheadOf(f.Path()).WillNeedBytes, usualWillNeedBytes)
		f.willNeedLimit.Store(int32(min(max(limit, pageBytes), usualWillNeedBytes)))
	}
	return int64(f.willNeedLimit.Load())
}
