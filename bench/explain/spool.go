package explain

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"os"
)

// A spool is a file without a name that is written during a run and read after it. Parsing Go's
// execution trace during the run would take the CPU from the store.
type spool struct {
	*bufio.Writer // keeps its first error for rewind
	file          *os.File
}

// newSpool creates a spool in dir. The file is unlinked at once, so that it disappears when it is
// closed, even if this process is killed.
func newSpool(dir string) (*spool, error) {
	file, err := os.CreateTemp(dir, "trace-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &spool{bufio.NewWriterSize(file, 64<<10), file}, nil
}

// rewind ends the writing, and returns a reader for all that was written.
func (s *spool) rewind() (*bufio.Reader, error) {
	if err := s.Flush(); err != nil {
		return nil, err
	}
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	return bufio.NewReaderSize(s.file, 64<<10), nil
}

// writeSpan appends a span of the thread tid as four varints.
func (s *spool) writeSpan(tid uint32, sp span) {
	record := s.AvailableBuffer()
	for _, n := range [...]int64{int64(tid), int64(sp.site.id), sp.from, sp.length()} {
		record = binary.AppendVarint(record, n)
	}
	_, _ = s.Write(record) // the writer keeps an error, and rewind reports it
}

// readSpan reads what writeSpan wrote. It returns io.EOF after the last span.
func readSpan(r io.ByteReader, sites *siteTable) (tid uint32, s span, err error) {
	var threadID, siteID, from, length int64
	for _, field := range [...]*int64{&threadID, &siteID, &from, &length} {
		*field, err = binary.ReadVarint(r)
		if err != nil {
			return 0, span{}, err
		}
	}
	return uint32(threadID), span{period{from, from + length}, sites.byID[siteID]}, nil
}
