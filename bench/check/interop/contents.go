package interop

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

// contents holds the commit log records and consume queue entries of one store, read directly from
// its files.
type contents struct {
	dir     string
	records []record
	blanks  []record
	at      map[int64]int // maps a physical offset to an index in records
	queues  map[string][]queueEntry
}

// A record is a decoded commit log record together with its log offset and raw bytes.
type record struct {
	message.Record // zero for a blank record
	offset         int64
	bytes          []byte
}

func readContents(dir string) (*contents, error) {
	c := &contents{dir: dir, at: make(map[int64]int), queues: make(map[string][]queueEntry)}
	if err := c.readLog(enginetest.Layout(dir).CommitLog()); err != nil {
		return nil, err
	}
	return c, c.readQueues(enginetest.Layout(dir).ConsumeQueue())
}

// readFiles concatenates the files of a commit log or consume queue directory and returns the bytes
// and the offset of the first file. Each file must be named by its offset, without gaps.
func readFiles(dir string) (all []byte, base int64, err error) {
	entries, err := os.ReadDir(dir) // in offset order, because all names have the same length
	if err != nil {
		return nil, 0, err
	}
	for i, e := range entries {
		offset, err := strconv.ParseInt(e.Name(), 10, 64)
		if i == 0 {
			base = offset
		}
		want := base + int64(len(all))
		if err != nil || len(e.Name()) != 20 || offset != want {
			return nil, 0, fmt.Errorf("read %s: found %q, want a file named by the 20-digit offset %d",
				dir, e.Name(), want)
		}
		b, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, 0, err
		}
		all = append(all, b...)
	}
	return all, base, nil
}

// readLog splits the commit log into message records and blank records. It stops where only zeros
// remain.
func (c *contents) readLog(dir string) error {
	b, base, err := readFiles(dir)
	if err != nil {
		return err
	}
	for at := 0; at < len(b); {
		size, magic, err := message.RecordSize(b[at:])
		if size == 0 && allZero(b[at:]) {
			break
		}
		r := record{offset: base + int64(at)}
		if err == nil && magic != message.MagicBlank {
			r.Record, err = message.Decode(b[at : at+max(size, 0)])
		}
		if err != nil || size <= 0 {
			return fmt.Errorf("%s: invalid record of %d bytes at offset %d: %v", dir, size, r.offset, err)
		}
		r.bytes = b[at : at+size]
		if magic == message.MagicBlank {
			c.blanks = append(c.blanks, r)
		} else {
			c.at[r.offset] = len(c.records)
			c.records = append(c.records, r)
		}
		at += size
	}
	return nil
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }

// readQueues reads the entries of every nonempty consume queue.
func (c *contents) readQueues(root string) error {
	dirs, err := filepath.Glob(filepath.Join(root, "*", "*"))
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		b, _, err := readFiles(dir)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, dir)
		if err != nil {
			return err
		}
		for ; len(b) >= entryBytes && !allZero(b[:entryBytes]); b = b[entryBytes:] {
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

const entryBytes = 20

func decodeEntry(b []byte) queueEntry {
	return queueEntry{
		PhysicalOffset: int64(binary.BigEndian.Uint64(b)),
		Size:           int32(binary.BigEndian.Uint32(b[8:])),
		TagsCode:       int64(binary.BigEndian.Uint64(b[12:])),
	}
}
