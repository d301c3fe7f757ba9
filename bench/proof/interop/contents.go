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

// contents are the records and units of one store, read from its files.
type contents struct {
	dir     string
	records []record
	blanks  []record
	at      map[int64]int // physical offset: index in records
	queues  map[string][]queueEntry
}

// A record with its place and its bytes.
type record struct {
	message.Record // zero for a blank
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

// readFiles returns the bytes of the files in a folder, which are named by their offsets
// and must adjoin, and the first offset.
func readFiles(folder string) (all []byte, base int64, err error) {
	entries, err := os.ReadDir(folder) // sorted by name, and all names are of one length
	if err != nil {
		return nil, 0, err
	}
	for i, e := range entries {
		offset, err := strconv.ParseInt(e.Name(), 10, 64)
		if i == 0 {
			base = offset
		}
		if err != nil || len(e.Name()) != 20 || offset != base+int64(len(all)) {
			return nil, 0, fmt.Errorf("read %s: %q is no file of the store with offset %d", folder, e.Name(), base+int64(len(all)))
		}
		b, err := os.ReadFile(filepath.Join(folder, e.Name()))
		if err != nil {
			return nil, 0, err
		}
		all = append(all, b...)
	}
	return all, base, nil
}

// readLog cuts the log into records and blanks, up to where zeros begin.
func (c *contents) readLog(folder string) error {
	b, base, err := readFiles(folder)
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
			return fmt.Errorf("%s: record of %d bytes at offset %d: %v", folder, size, r.offset, err)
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

// readQueues reads the units of all queues that have any.
func (c *contents) readQueues(root string) error {
	folders, err := filepath.Glob(filepath.Join(root, "*", "*"))
	if err != nil {
		return err
	}
	for _, folder := range folders {
		b, _, err := readFiles(folder)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, folder)
		if err != nil {
			return err
		}
		for ; len(b) >= entryBytes && !allZero(b[:entryBytes]); b = b[entryBytes:] {
			c.queues[name] = append(c.queues[name], decodeEntry(b))
		}
		if !allZero(b) {
			return fmt.Errorf("%s: units behind the end of the queue", folder)
		}
	}
	return nil
}

// A queueEntry is one entry of a consume queue file, which takes entryBytes on disk.
type queueEntry struct {
	PhysicalOffset int64
	Size           int32
	TagsCode       int64
}

const entryBytes = 20

func decodeEntry(b []byte) queueEntry {
	be := binary.BigEndian
	return queueEntry{int64(be.Uint64(b)), int32(be.Uint32(b[8:])), int64(be.Uint64(b[12:]))}
}
