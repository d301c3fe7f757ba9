package scenario

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"commitlab/bench/measure"
	"commitlab/engine/mmap"
)

// A logScan reads a commit log sequentially and computes the CRC of every byte, which is the
// minimum work needed to verify it. Like recovery, it maps one file at a time and takes the page
// faults of a new mapping. It ignores record boundaries and uses one CPU.
//
// The log has just been written and is in the page cache, so disk reads are not measured.
type logScan struct {
	files     []string // paths, oldest first
	fileBytes int64
	end       int64 // end offset of the log; later bytes are not read
	sums      []uint32

	at     int64 // offset of the next byte to read
	file   *os.File
	region mmap.Region // mapping of the current file; nil between files
}

// scanStepBytes is the number of bytes that one step of a commit log scan reads.
const scanStepBytes = 1 << 20

// newLogScan reads the commit log of a closed store once, up to offset end, and saves the CRC of
// each step for later comparison.
func newLogScan(dir string, fileBytes, end int64) (*logScan, error) {
	l := &logScan{fileBytes: fileBytes, end: end}
	for base := int64(0); base < end; base += fileBytes {
		l.files = append(l.files, filepath.Join(dir, "commitlog", fmt.Sprintf("%020d", base)))
	}
	for l.sums == nil || l.at > 0 {
		sum, err := l.step()
		if err != nil {
			return nil, err
		}
		l.sums = append(l.sums, sum)
	}
	return l, nil
}

// step reads up to scanStepBytes of the commit log and returns their CRC. At the end of the log it
// wraps around to the start.
func (l *logScan) step() (sum uint32, err error) {
	if l.region == nil {
		if err := l.open(); err != nil {
			return 0, err
		}
	}
	pos := l.at % l.fileBytes
	n := min(scanStepBytes, l.fileBytes-pos, l.end-l.at)
	err = mmap.Guard(func() error {
		sum = crc32.ChecksumIEEE(l.region.Bytes()[pos : pos+n])
		return nil
	})
	if l.at += n; l.at == l.end || l.at%l.fileBytes == 0 {
		err = errors.Join(err, l.close())
	}
	if l.at == l.end {
		l.at = 0
	}
	return sum, err
}

func (l *logScan) open() (err error) {
	if l.file, err = os.Open(l.files[l.at/l.fileBytes]); err != nil {
		return err
	}
	l.region, err = mmap.OS.Map(l.file, l.fileBytes, mmap.ReadOnly)
	return err
}

// close unmaps and closes the open file, if any.
func (l *logScan) close() error {
	var errs []error
	if l.region != nil {
		errs = append(errs, l.region.Unmap())
	}
	if l.file != nil {
		errs = append(errs, l.file.Close())
	}
	l.region, l.file = nil, nil
	return errors.Join(errs...)
}

// check reads the next part of the commit log and compares its CRC with the one from the first
// pass.
func (l *logScan) check() error {
	at := l.at
	sum, err := l.step()
	if err != nil {
		return err
	}
	// A step never crosses a file boundary, so its index depends on the file and the position in
	// it.
	steps := (l.fileBytes + scanStepBytes - 1) / scanStepBytes
	if want := l.sums[at/l.fileBytes*steps+at%l.fileBytes/scanStepBytes]; sum != want {
		return fmt.Errorf("%w: the commit log at offset %d has CRC %08x, but had %08x in the first scan", errWrongResult, at, sum, want)
	}
	return nil
}

// pass reads and checks the whole commit log once.
func (l *logScan) pass() error {
	for {
		if err := l.check(); err != nil || l.at == 0 {
			return err
		}
	}
}

// baselineScan times a sequential CRC scan of a commit log that the engine wrote.
type baselineScan struct {
	closedStore
	scan *logScan
}

// Setup fills a store, closes it and scans its commit log once.
func (b *baselineScan) Setup(ctx context.Context) (err error) {
	if err := b.closedStore.Setup(ctx); err != nil {
		return err
	}
	b.scan, err = newLogScan(b.spec.Dir, b.spec.Options.CommitLogFileBytes, b.end)
	return err
}

// Op reads the next MiB of the commit log.
func (b *baselineScan) Op(*measure.Worker) error { return b.scan.check() }

// Close closes the commit log file that is being scanned.
func (b *baselineScan) Close() error { return b.scan.close() }
