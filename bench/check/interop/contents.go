package interop

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

// contents holds the commit log records and consume queue entries of one store, read directly from
// its files.
type contents struct {
	dir           string
	records       []record
	blanks        []record
	indexByOffset map[int64]int // maps a physical offset to an index in records
	queues        map[string][]queueEntry
}

// A record is a decoded commit log record together with its log offset and raw bytes.
type record struct {
	message.Record // zero for a blank record
	offset         int64
	bytes          []byte
}

func readContents(dir string) (*contents, error) {
	c := &contents{dir: dir, indexByOffset: make(map[int64]int), queues: make(map[string][]queueEntry)}
	if err := c.readLog(enginetest.Layout(dir).CommitLogDir()); err != nil {
		return nil, err
	}
	return c, c.readQueues(enginetest.Layout(dir).ConsumeQueueDir())
}

// concatFiles concatenates the files of a commit log or consume queue directory and returns the
// bytes and the offset of the first file. Each file must be named by its offset, without gaps.
func concatFiles(dir string) (data []byte, base int64, err error) {
	entries, err := os.ReadDir(dir) // in offset order, because all names have the same length
	if err != nil {
		return nil, 0, err
	}
	for i, e := range entries {
		offset, parseErr := strconv.ParseInt(e.Name(), 10, 64)
		validName := parseErr == nil && len(e.Name()) == 20
		if i == 0 {
			base = offset
		}
		wantOffset := base + int64(len(data))
		if !validName || offset != wantOffset {
			return nil, 0, fmt.Errorf("read %s: found %q, want a file named by the 20-digit offset %d",
				dir, e.Name(), wantOffset)
		}
		b, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, 0, err
		}
		data = append(data, b...)
	}
	return data, base, nil
}

// readLog splits the commit log into message records and blank records. It stops where only zeros
// remain.
func (c *contents) readLog(dir string) error {
	log, base, err := concatFiles(dir)
	if err != nil {
		return err
	}
	for position := 0; !allZero(log[position:]); {
		decoded, size, isBlank, err := decodeFirst(log[position:])
		r := record{Record: decoded, offset: base + int64(position)}
		if err != nil || size <= 0 {
			return fmt.Errorf("%s: invalid record of %d bytes at offset %d: %v", dir, size, r.offset, err)
		}
		r.bytes = log[position : position+size]
		if isBlank {
			c.blanks = append(c.blanks, r)
		} else {
			c.indexByOffset[r.offset] = len(c.records)
			c.records = append(c.records, r)
		}
		position += size
	}
	return nil
}

// decodeFirst decodes the record at the start of b. For a blank record, which pads the end of a log
// file, r is zero. The caller must check size, which may be zero or negative in a corrupt log.
func decodeFirst(b []byte) (r message.Record, size int, isBlank bool, err error) {
	size, magic, err := message.RecordSize(b)
	if err != nil {
		return r, size, false, err
	}
	if magic == message.MagicBlank {
		return r, size, true, nil
	}
	r, err = message.Decode(b[:max(size, 0)])
	return r, size, false, err
}

func allZero(b []byte) bool {
	for _, c := range b {
		if c != 0 {
			return false
		}
	}
	return true
}

// readQueues reads the entries of every nonempty consume queue.
func (c *contents) readQueues(root string) error {
	dirs, err := filepath.Glob(filepath.Join(root, "*", "*")) // TOPIC/QUEUE
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		b, _, err := concatFiles(dir)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, dir)
		if err != nil {
			return err
		}
		// The entries end where the unused part of the last file begins, which is all zeros.
		for ; len(b) >= queueEntryBytes && !allZero(b[:queueEntryBytes]); b = b[queueEntryBytes:] {
			c.queues[name] = append(c.queues[name], decodeEntry(b))
		}
		if !allZero(b) {
			return fmt.Errorf("%s: found nonzero bytes after the last queue entry", dir)
		}
	}
	return nil
}

// A queueEntry is one decoded entry of a consume queue file.
type queueEntry struct {
	PhysicalOffset int64
	Size           int32
	TagsCode       int64
}

const queueEntryBytes = 20

func decodeEntry(b []byte) queueEntry {
	const sizeAt, tagsCodeAt = 8, 12 // byte positions in the entry
	return queueEntry{
		PhysicalOffset: int64(binary.BigEndian.Uint64(b)),
		Size:           int32(binary.BigEndian.Uint32(b[sizeAt:])),
		TagsCode:       int64(binary.BigEndian.Uint64(b[tagsCodeAt:])),
	}
}
