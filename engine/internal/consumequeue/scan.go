package consumequeue

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"

	"commitlab/engine/internal/segment"
)

// A scanned holds the result of scanning a queue's files during recovery, without mapping them.
type scanned struct {
	end    int64 // byte offset in the queue after the last valid entry
	logEnd int64 // log offset after the last entry's record
	// These are the first and the last message that the scan found.
	first, last message
	// zeros reports that the file is known to contain only zeros after the last valid entry.
	zeros bool
}

// A message is a queue entry together with its queue offset. The zero value means no message.
type message struct {
	offset int64
	entry  Entry
}

// ok reports whether m is a real message, as opposed to an invalid or pre-fill entry.
func (m message) ok() bool { return m.entry.IsMessage() }

// lastTrusted returns the index of the file at which recovery must start scanning a queue. This is
// the last file whose first entry is known to be durable, or 0 if there is none. An entry is
// durable if its record ends at or before the log offset in the parameter "durable".
func lastTrusted(files []*segment.File, durable int64) (int, error) {
	for i := len(files) - 1; i > 0; i-- {
		e, err := peekEntry(files[i])
		if err != nil {
			return 0, err
		}
		// A pre-fill entry shows that the file is in use, but not that earlier files are durable.
		trusted := e.IsMessage() && e.End() <= durable
		if durable == math.MaxInt64 { // everything is durable
			trusted = e.Valid()
		}
		if trusted {
			return i, nil
		}
	}
	return 0, nil
}

// scan reads the entries of files[from:] up to the first invalid one. It skips most entries of
// the records below the log offset skipBelow, which must be durable.
func scan(files []*segment.File, from int, skipBelow int64, logger *slog.Logger) (s scanned, err error) {
	for i, f := range files[from:] {
		if err := s.walk(f, skipBelow); err != nil {
			return s, err
		}
		if s.end == f.End() {
			continue
		}
		if slices.ContainsFunc(files[from+i+1:], isInUse) {
			logger.Warn("a consume queue is corrupt; the entries after this position will be rebuilt from the commit log",
				"file", f.Path(), "position", s.end-f.Base(), "lastFile", files[len(files)-1].Path())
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
	pieceBytes       = 4 * firstPieceBytes
)

var pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// walk continues the scan in f, the next file of the queue. It stops at the first entry that is
// invalid or not in log order.
func (s *scanned) walk(f *segment.File, skipBelow int64) error {
	room := pieces.Get().(*[pieceBytes]byte)
	defer pieces.Put(room)
	s.end = f.Base()
	s.zeros = true
	size := int64(firstPieceBytes)
	search := s.logEnd < skipBelow
	if search {
		size = searchPieceBytes
	}
	for s.end < f.End() {
		piece := room[:min(size, f.End()-s.end)]
		if err := peek(f, piece, s.end-f.Base()); err != nil {
			return err
		}
		rest := s.accept(piece)
		if len(rest) > 0 {
			readToEnd := s.end+int64(len(rest)) == f.End()
			s.zeros = readToEnd && bytes.Count(rest, []byte{0}) == len(rest)
			return nil
		}
		size = min(2*size, pieceBytes)
		if search && s.first.ok() {
			if err := s.skip(f, skipBelow); err != nil {
				return err
			}
			search = false
			size = searchPieceBytes
		}
	}
	return nil
}

// skip advances the scan to about a page before the last message of f below a log offset, with a
// binary search. Corrupt entries that it passes are found and rebuilt when they are read, as in
// earlier files.
func (s *scanned) skip(f *segment.File, below int64) error {
	for end := f.End(); end-s.end > searchPieceBytes; {
		// An entry that spans two sectors can look older than it is after a power failure. Its
		// neighbour lies within one sector.
		var b [2 * EntryBytes]byte
		mid := s.end + wholeEntries((end-s.end)/2)
		if err := peek(f, b[:], mid-f.Base()); err != nil {
			return err
		}
		probe := *s
		probe.end = mid
		rest := probe.accept(b[:])
		endsWithMessage := probe.last.offset == mid/EntryBytes+1
		if len(rest) == 0 && endsWithMessage && probe.logEnd <= below {
			*s = probe
		} else {
			end = mid
		}
	}
	return nil
}

// accept consumes the valid entries at the start of piece and returns the remaining bytes.
func (s *scanned) accept(piece []byte) (rest []byte) {
	for ; len(piece) >= EntryBytes; piece = piece[EntryBytes:] {
		e := DecodeEntry(piece)
		if !e.IsPrefill() {
			if !e.Valid() || e.PhysicalOffset < s.logEnd {
				break
			}
			s.logEnd = e.End()
			s.last = message{offset: s.end / EntryBytes, entry: e}
			if !s.first.ok() {
				s.first = s.last
			}
		}
		s.end += EntryBytes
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
	n, err := f.Peek(p, pos)
	if err != nil {
		return fmt.Errorf("read consume queue entries (byte position %d, length %d) from %s: got %d bytes: %w",
			pos, len(p), f.Path(), n, err)
	}
	clear(p[n/EntryBytes*EntryBytes:])
	return nil
}
