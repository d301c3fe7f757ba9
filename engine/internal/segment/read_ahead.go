package segment

import "commitlab/engine/mmap"

const (
	// readAheadBytes is how much a scan loads at a time. As much again is requested in the
	// background. More would only make a sync of the log wait longer for the disk.
	readAheadBytes = 1 << 20
	// leastScanBytes is the shortest range that is worth system calls. It keeps them away from a
	// reader that follows the writer.
	leastScanBytes = 128 << 10
	// leastWillNeedBytes is how much one MADV_WILLNEED reads on any common device. The kernel
	// truncates the range to the larger of the device's read-ahead and its largest request.
	leastWillNeedBytes = 128 << 10
)

// A ReadAhead loads mapped files in large requests for one sequential reader. The kernel's
// read-ahead cannot be relied on for that. It is off for a file that is being written or kept out
// of the page cache, and each fault then reads a single page: a few MB/s on a network disk.
//
// The zero value is ready for use. The reader may jump to another position or file at any time.
type ReadAhead struct {
	from, to    int64 // log offsets of the range that was loaded last
	requestedTo int64 // log offset up to which the data after that range has been requested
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
	alreadyLoaded := a.from <= logOffset && logOffset+n <= a.to
	if alreadyLoaded {
		return a.to - f.base
	}
	if scanEndPos-pos < leastScanBytes { // too little is left to be worth the system calls
		return scanEndPos
	}
	scanEndPos = min(scanEndPos, f.size)
	loadEndPos := min(pos+max(n, readAheadBytes), scanEndPos)
	requestPos := pos
	requestEndPos := min(loadEndPos+readAheadBytes, scanEndPos)
	withinLastRequest := a.from <= logOffset && logOffset < a.requestedTo
	if withinLastRequest { // request only the part that is new
		requestPos = min(a.requestedTo-f.base, requestEndPos)
	}
	f.Request(requestPos, requestEndPos)
	_ = f.LoadPages(pos, loadEndPos-pos) // blocks
	*a = ReadAhead{from: logOffset, to: f.base + loadEndPos, requestedTo: f.base + requestEndPos}
	return loadEndPos
}

// Request starts to read [pos, end) into the page cache, unless all of it is there. The caller
// must hold a View of f. Errors are ignored, because the pages can still be faulted in.
func (f *File) Request(pos, end int64) {
	if resident, _ := f.region.Resident(pos, end-pos); resident {
		return
	}
	// The kernel may shorten a request to as little as leastWillNeedBytes, depending on the device.
	// Advance by only that much, to leave no gap. Where requests overlap, the kernel skips the
	// pages that were already requested.
	for ; pos < end; pos += leastWillNeedBytes {
		_ = f.region.Advise(pos, min(readAheadBytes, end-pos), mmap.WillNeed)
	}
}
