package consumequeue

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"sync"

	"commitlab/engine/internal/segment"
)

// A scanState holds the result of scanning a queue's files during recovery, without mapping them.
type scanState struct {
	queue   *Queue
	endByte int64 // byte offset in the queue after the last valid entry
	logEnd  int64 // log offset after the last entry's record
	// These are the first and the last message that the scan found.
	first, last message
	// restIsZero reports that the file is known to contain only zeros after the last valid entry.
	restIsZero bool
	tailSum    uint64 // see Table.LoadedTailSum
}

// A message is a queue entry together with its queue offset. The zero value means no message.
type message struct {
	offset int64
	entry  Entry
}

// isMessage reports whether m is a real message, as opposed to an invalid or pre-fill entry.
func (m message) isMessage() bool { return m.entry.IsMessage() }

// allDurable is the durable log offset after a clean shutdown, when every entry is durable.
const allDurable = math.MaxInt64

// lastTrustedFile returns the index of the file at which recovery must start scanning a queue. This
// is the last file whose first entry is known to be durable, or 0 if there is none. An entry is
// durable if its record ends at or before durableLogEnd.
func lastTrustedFile(files []*segment.File, durableLogEnd int64) (int, error) {
	for i := len(files) - 1; i > 0; i-- {
		e, err := peekEntry(files[i])
		if err != nil {
			return 0, err
		}
		trusted := e.IsMessage() && e.End() <= durableLogEnd
		if durableLogEnd == allDurable {
			// After a clean shutdown, any file in use will do, even if a placeholder comes first.
			trusted = e.Valid()
		}
		if trusted {
			return i, nil
		}
	}
	return 0, nil
}

// scan finds the end of a queue by reading the entries of files[startFile:] up to the first invalid
// one. It warns if a later file has entries, because the queue is then corrupt.
//
// skipBelow is a log offset. The entries of the records below it must be durable, and most of them
// are not read.
func (q *Queue) scan(files []*segment.File, startFile int, skipBelow int64) (s scanState, err error) {
	s.queue = q
	for i, f := range files[startFile:] {
		if err := s.scanFile(f, skipBelow); err != nil {
			return s, err
		}
		if s.endByte == f.End() { // the whole file is valid
			continue
		}
		laterFiles := files[startFile+i+1:]
		if slices.ContainsFunc(laterFiles, isInUse) {
			q.opt.Logger.Warn("a consume queue is corrupt; the entries after this position will be rebuilt from the commit log",
				"file", f.Path(), "position", s.endByte-f.Base(), "lastFile", files[len(files)-1].Path())
		}
		break
	}
	return s, nil
}

// isInUse reports whether a file starts with a valid entry.
func isInUse(f *segment.File) bool {
	e, err := peekEntry(f)
	return err == nil && e.Valid()
}

// Read sizes for scanning a queue file. A search reads a page at a time. Otherwise the first read
// covers a short queue in one request to the disk, and each further read is twice as large.
const (
	searchPieceBytes = pageBytes / EntryBytes * EntryBytes
	firstPieceBytes  = 4 * searchPieceBytes
	maxPieceBytes    = 4 * firstPieceBytes
)

var pieces = sync.Pool{New: func() any { return new([maxPieceBytes]byte) }}

// scanFile reads f, the next file of the queue, in pieces of growing size. It advances the scan to
// the first entry that is invalid or not in log order, or else to the end of f.
//
// Entries that point below the log offset skipBelow need no check. As soon as the scan has found
// its first message, it jumps over them with one binary search.
func (s *scanState) scanFile(f *segment.File, skipBelow int64) error {
	buf := pieces.Get().(*[maxPieceBytes]byte)
	defer pieces.Put(buf)
	s.endByte = f.Base()
	s.restIsZero = true // stays true if valid entries fill the file
	readBytes := int64(firstPieceBytes)
	shouldSkip := s.logEnd < skipBelow
	if shouldSkip {
		readBytes = searchPieceBytes
	}
	for s.endByte < f.End() {
		piece := buf[:min(readBytes, f.End()-s.endByte)]
		if err := peek(f, piece, s.endByte-f.Base()); err != nil {
			return err
		}
		rejected := s.acceptEntries(piece)
		if len(rejected) > 0 { // the queue ends in this piece
			readToFileEnd := s.endByte+int64(len(rejected)) == f.End()
			s.restIsZero = readToFileEnd && bytes.Count(rejected, []byte{0}) == len(rejected)
			return nil
		}
		readBytes = min(2*readBytes, maxPieceBytes)
		if shouldSkip && s.first.isMessage() {
			if err := s.skipDurable(f, skipBelow); err != nil {
				return err
			}
			shouldSkip = false
			readBytes = searchPieceBytes // the search stops about a page before its target
		}
	}
	return nil
}

// skipDurable advances the scan over the entries of f that point below logOffset, without reading
// them all. It does a binary search whose lower bound is the scan position s.endByte, and stops
// when at most a page remains. Corruption in the skipped entries is found when they
// are read.
func (s *scanState) skipDurable(f *segment.File, logOffset int64) error {
	for upperByte := f.End(); upperByte-s.endByte > searchPieceBytes; {
		midByte := s.endByte + roundDownToEntry((upperByte-s.endByte)/2)
		skipped, err := s.trySkipPast(f, midByte, logOffset)
		if err != nil {
			return err
		}
		if !skipped {
			upperByte = midByte
		}
	}
	return nil
}

// trySkipPast moves the scan past the two entries at byte atByte of the queue, if both are valid
// and the second is a message that ends at or before logOffset.
//
// One entry would not be enough. If it spans two disk sectors, a power failure can leave it half
// written and pointing too low. That cannot happen to two adjacent entries.
func (s *scanState) trySkipPast(f *segment.File, atByte, logOffset int64) (skipped bool, err error) {
	var twoEntries [2 * EntryBytes]byte
	if err := peek(f, twoEntries[:], atByte-f.Base()); err != nil {
		return false, err
	}
	trial := *s
	trial.endByte = atByte
	rejected := trial.acceptEntries(twoEntries[:])
	secondQueueOffset := atByte/EntryBytes + 1
	secondIsMessage := trial.last.offset == secondQueueOffset
	if len(rejected) > 0 || !secondIsMessage || trial.logEnd > logOffset {
		return false, nil
	}
	*s = trial
	return true, nil
}

// acceptEntries advances the scan over the entries in piece, and records the first and last
// message. It stops at an entry that is invalid or not in log order, and returns the bytes from
// there on.
func (s *scanState) acceptEntries(piece []byte) (rest []byte) {
	for ; len(piece) >= EntryBytes; piece = piece[EntryBytes:] {
		e := DecodeEntry(piece)
		if !e.IsPrefill() { // a placeholder is always accepted, but is not a message
			if !e.Valid() || e.PhysicalOffset < s.logEnd {
				break
			}
			s.logEnd = e.End()
			s.last = message{offset: s.endByte / EntryBytes, entry: e}
			if !s.first.isMessage() {
				s.first = s.last
			}
			if s.logEnd > s.queue.opt.DurableLogEnd {
				s.tailSum += s.queue.EntryHash(s.last.offset, e)
			}
		}
		s.endByte += EntryBytes
	}
	return piece
}

// peekEntry reads the first entry of f without mapping the file.
func peekEntry(f *segment.File) (Entry, error) {
	var b [EntryBytes]byte
	if err := peek(f, b[:], 0); err != nil {
		return Entry{}, err
	}
	return DecodeEntry(b[:]), nil
}

// peek reads entries from f into p without mapping the file. Entries that extend past the end of
// the file are returned as zeros.
func peek(f *segment.File, p []byte, pos int64) error {
	n, err := f.ReadWithoutMapping(p, pos)
	if err != nil {
		return fmt.Errorf("read consume queue entries (byte position %d, length %d) from %s: got %d bytes: %w",
			pos, len(p), f.Path(), n, err)
	}
	clear(p[roundDownToEntry(int64(n)):])
	return nil
}
