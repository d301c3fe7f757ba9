package scenario

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
)

// files maps the relative paths in a directory to the file contents.
type files map[string][]byte

// readFiles reads all files of a store directory except the lock file.
func readFiles(t testing.TB, dir string) files {
	t.Helper()
	all := make(files)
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name() == "lock" {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		if err == nil {
			all[rel], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// write writes the files to dir.
func (f files) write(t testing.TB, dir string) {
	t.Helper()
	for name, content := range f {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
}

// inLog returns n bytes of the commit log, or nil unless they lie within one file of the correct
// size.
func (f files) inLog(offset, n int64) []byte {
	b := f[filepath.Join("commitlog", segment.FileName(offset/fileBytes*fileBytes))]
	if at := offset % fileBytes; len(b) == fileBytes && at+n <= fileBytes {
		return b[at : at+n]
	}
	return nil
}

// A mutation modifies the files of a store and records what it changed. Each step is described by
// six bytes of fuzz input:
//
//	kind, file, a (2 bytes), b (2 bytes)
type mutation struct {
	files files
	// Both maps are keyed by the first element of a path. bytes marks the parts of the store with
	// changed contents, and names marks those with changed file names or lengths.
	bytes, names map[string]bool
}

const (
	mutationBytes = 6
	mostMutations = 12
)

// mutate applies the mutations of a fuzz input to a copy of the files.
func mutate(original files, input []byte) mutation {
	m := mutation{files: make(files), bytes: make(map[string]bool), names: make(map[string]bool)}
	for name, content := range original {
		m.files[name] = bytes.Clone(content)
	}
	for range mostMutations {
		if len(input) < mutationBytes || len(m.files) == 0 {
			break
		}
		first := int(binary.BigEndian.Uint16(input[2:]))
		second := int(binary.BigEndian.Uint16(input[4:]))
		m.apply(input[0], int(input[1]), first, second)
		input = input[mutationBytes:]
	}
	return m
}

// randomInput returns an input for FuzzOpen with one to three mutations. Their parameters are of
// all magnitudes, so that empty files and file headers are well covered.
func randomInput(random *rand.Rand) []byte {
	input := []byte{byte(random.Uint32())}
	for range 1 + random.IntN(3) {
		input = append(input, byte(random.Uint32()), byte(random.Uint32()))
		for range 2 {
			input = binary.BigEndian.AppendUint16(input, uint16(random.Uint32())>>random.IntN(17))
		}
	}
	return input
}

// words are boundary values that tend to break decoders.
var words = []uint64{
	0, 1, 1<<32 - 1, 1 << 31, 1<<31 - 1, 1<<64 - 1, 1 << 63, 1<<63 - 1,
	fileBytes, fileBytes + 1, fileBytes - 8, 0x7FFF, 0xFFFF,
	0xDAA320A7, 0xDAA320AB, 0xCBD43194,
}

// foreign lists unrelated file names that may appear in any store directory.
var foreign = []string{
	"notes.txt", ".DS_Store", segment.FileName(0) + ".bak",
	segment.FileName(1 << 40), segment.FileName(fileBytes), "20991231235959999",
	"00000000000000000000000001", "-0000000000000000001", "abort", "0",
}

func (m *mutation) apply(kind byte, file, a, b int) {
	names := slices.Sorted(maps.Keys(m.files))
	name := names[file%len(names)]
	other := names[b%len(names)]
	content := m.files[name]
	part := func(path string) string { return strings.Split(path, string(filepath.Separator))[0] }
	changed := func(n int) (span []byte) { // up to n bytes, starting at a
		m.bytes[part(name)] = true
		from := a % max(len(content), 1)
		return content[min(from, len(content)):min(from+n, len(content))]
	}
	move := func(paths ...string) {
		for _, path := range paths {
			m.names[part(path)] = true
		}
	}
	switch kind % 14 {
	case 0: // flip bits in one byte
		for i := range changed(1) {
			content[a%len(content)+i] ^= byte(b) | 1
		}
	case 1: // truncate the file
		move(name)
		m.files[name] = content[:min(a, len(content))]
	case 2: // zero a range
		clear(changed(b))
	case 3:
		move(name)
		delete(m.files, name)
	case 4: // swap two files
		if len(m.files[other]) != len(content) {
			move(name, other)
		}
		m.bytes[part(name)], m.bytes[part(other)] = true, true
		m.files[name], m.files[other] = m.files[other], content
	case 5: // replace one file with another
		if len(m.files[other]) != len(content) {
			move(other)
		}
		m.bytes[part(other)] = true
		m.files[other] = bytes.Clone(content)
	case 6: // rename the file
		to := filepath.Join(filepath.Dir(name), foreign[b%len(foreign)])
		move(name, to)
		delete(m.files, name)
		m.files[to] = content
	case 7: // copy the file to another name
		to := filepath.Join(filepath.Dir(name), foreign[b%len(foreign)])
		move(to)
		m.files[to] = bytes.Clone(content[:min(a, len(content))])
	case 8:
		if span := changed(4); len(span) == 4 {
			binary.BigEndian.PutUint32(span, uint32(words[b%len(words)]))
		}
	case 9:
		if span := changed(8); len(span) == 8 {
			binary.BigEndian.PutUint64(span, words[b%len(words)])
		}
	case 10: // copy bytes from elsewhere
		source := m.files[names[b>>8%len(names)]]
		copy(changed(64+b%1000), source[b%max(len(source), 1)%max(len(source), 1):])
	case 11: // extend the file
		move(name)
		m.files[name] = append(content, make([]byte, a%8192)...)
	case 12: // remove a whole directory
		for _, n := range names {
			if filepath.Dir(n) == filepath.Dir(name) && filepath.Dir(n) != "." {
				move(n)
				delete(m.files, n)
			}
		}
	case 13: // shift a record by a few bytes
		span := changed(800)
		copy(span, span[min(b%40, len(span)):])
	}
}

// clean reports whether the files indicate a clean shutdown.
func (m *mutation) clean() bool {
	_, there := m.files["abort"]
	return !there
}

// durableMs returns the commit log timestamp in the checkpoint.
func (m *mutation) durableMs() int64 {
	if b := m.files["checkpoint"]; len(b) >= 40 {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// touched reports whether any of the given parts of the store was changed.
func (m *mutation) touched(parts ...string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return m.bytes[p] || m.names[p] })
}

// A fuzzStore holds the files of a small store, both closed and killed, and its records.
type fuzzStore struct {
	opt            Options
	killed, closed files
	records        []stored
	times          []int64  // store times of the records
	raw            [][]byte // encoded records
}

// newFuzzStore writes a store of several log, queue and index files, with records
// of all kinds. All of it is durable, and the checkpoint records that.
func newFuzzStore(t testing.TB) *fuzzStore {
	t.Helper()
	w := &fuzzStore{opt: small(Options{
		DelayLevels:           "1h",
		CommitLogFileBytes:    fileBytes,
		ConsumeQueueFileBytes: 5 * 20,
		IndexSlots:            4,
		IndexItems:            20,
		Populate:              PopulateNone,
	})}
	s := openStore(t, scratch(t), w.opt)
	putAllKinds(t, s, 36, 30, 200, 700)
	dispatched(t, s)
	stopService(s, "schedule")
	if err := partsOf(s).Delivery.Finish(); err != nil {
		t.Fatal(err)
	}
	saveCheckpoint(t, s)
	eachRecord(t, s, func(v *View) {
		w.records = append(w.records, read(t, s, v.PhysicalOffset))
		w.times = append(w.times, v.StoreTimestamp)
		w.raw = append(w.raw, bytes.Clone(v.Bytes()))
	})
	settled(t, s)
	w.killed = readFiles(t, dirOf(s))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	w.closed = readFiles(t, dirOf(s))
	if n := len(w.killed); n < 20 {
		t.Fatalf("the store has only %d files", n)
	}
	if _, err := layoutOf(s).AbortMarker().Present(); err != nil {
		t.Fatal(err)
	}
	return w
}
