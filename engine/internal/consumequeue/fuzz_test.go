package consumequeue

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// unsynced returns file options whose syncs do nothing, to keep fuzzing fast.
func unsynced() *mmaptest.Faults {
	d := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	d.SetRule(func(op mmaptest.Op, _ string) error {
		switch op {
		case mmaptest.OpSyncFile, mmaptest.OpSyncDir, mmaptest.OpSync, mmaptest.OpSyncData:
			return mmaptest.ErrSkip
		}
		return nil
	})
	return d
}

// damaged returns a prefix of b in which a few ranges are overwritten with zeros, with ones or with
// other bytes of b.
func damaged(random *rand.Rand, b []byte) []byte {
	b = bytes.Clone(b[:1+random.IntN(len(b))])
	for range random.IntN(4) {
		sources := [][]byte{make([]byte, 1+random.IntN(40)), {0xFF}, b[random.IntN(len(b)):]}
		copy(b[random.IntN(len(b)):], sources[random.IntN(len(sources))])
	}
	return b
}

// For any file contents, Open must either fail or return a consistent queue that reopens
// identically and accepts the next entry.
func FuzzRecover(f *testing.F) {
	if testing.Short() {
		f.Skip("too slow for -short")
	}
	image := func(entries ...Entry) []byte {
		var b []byte
		for _, u := range entries {
			b = append(b, make([]byte, EntryBytes)...)
			EncodeEntry(b[len(b)-EntryBytes:], u)
		}
		return b
	}
	f.Add(byte(3), byte(0), true, image(entriesOf(0, 8)...))
	f.Add(byte(3), byte(2), false, image(entriesOf(6, 10)...))
	f.Add(byte(4), byte(1), false, image(prefillEntry, prefillEntry, entryAt(6), entryAt(7)))
	f.Add(byte(1), byte(0), true, image(append(entriesOf(0, 2), Entry{}, entryAt(3))...))
	f.Add(byte(5), byte(0), false, image(entryAt(5), entryAt(4), entryAt(6)))
	f.Add(byte(2), byte(0), true, image(prefillEntry, prefillEntry, prefillEntry))
	f.Add(byte(7), byte(9), false, bytes.Repeat([]byte{0xFF}, 333))
	f.Add(byte(3), byte(0), true, make([]byte, 100))
	f.Add(byte(1), byte(0), false, image(entryAt(0))[:15])
	random := rand.New(rand.NewPCG(1, 0))
	for range 300 {
		content := image(append(slices.Repeat([]Entry{prefillEntry}, random.IntN(4)), entriesOf(4, 20)...)...)
		f.Add(byte(1+random.IntN(8)), byte(random.IntN(3)), random.IntN(2) == 0, damaged(random, content))
	}
	f.Fuzz(func(t *testing.T, perFile, firstFile byte, clean bool, content []byte) {
		if perFile == 0 || len(content) > 4000 {
			t.Skip("the file size is zero, or the input is too long")
		}
		o := onDisk(int64(perFile))
		files := unsynced()
		o.Files.Disk, o.Files.Mapper, o.CleanShutdown = files, files, clean
		dir := dirtest.Scratch(t)
		size := int(o.Files.FileBytes)
		for base := int(firstFile) * size; len(content) > 0; base += size {
			n := min(size, len(content))
			file := make([]byte, size)
			copy(file, content[:n])
			content = content[n:]
			if err := os.WriteFile(filepath.Join(dir, segment.FileName(int64(base))), file, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		q, err := Open(dir, o)
		if err != nil {
			t.Fatalf("open: %v", err) // such directories must always open
		}
		if clean { // undetected corruption in trusted files is harmless
			for at := q.Min() - 1; at <= q.Max(); at++ {
				if u, ok := q.Read(at); ok && (!u.Valid() || at < q.Min() || at >= q.Max()) {
					t.Fatalf("read %+v at %d of [%d, %d)", u, at, q.Min(), q.Max())
				}
			}
			q.Close()
			o.CleanShutdown = false
			if q, err = Open(dir, o); err != nil {
				t.Fatal(err)
			}
		}
		check(t, q)
		lo, hi, physical := q.Min(), q.Max(), q.MaxPhysical()
		for _, o.CleanShutdown = range []bool{false, true} { // a second crash, then a clean shutdown
			if o.CleanShutdown {
				if _, err := q.Sync(0); err != nil {
					t.Fatal(err)
				}
			}
			q.Close()
			if q, err = Open(dir, o); err != nil {
				t.Fatal(err)
			}
			if q.Min() != lo || q.Max() != hi || q.MaxPhysical() != physical {
				t.Fatalf("again: [%d, %d) to %d, was [%d, %d) to %d",
					q.Min(), q.Max(), q.MaxPhysical(), lo, hi, physical)
			}
			check(t, q)
		}
		defer q.Close()
		if next := (Entry{PhysicalOffset: physical, Size: 1}); next.Valid() {
			if err := q.Put(hi, next); err != nil {
				t.Fatal(err)
			}
			if got, ok := q.Read(hi); !ok || got != next || q.MaxPhysical() != next.End() {
				t.Fatalf("put %+v, read %+v %v", next, got, ok)
			}
		}
		var conflict *ConflictError
		for at := lo; at < hi; at++ {
			if u, ok := q.Read(at); ok {
				if err := q.Put(at, u); err != nil {
					t.Fatal(err)
				}
			} else if err := q.Put(at, entryAt(at)); !errors.As(err, &conflict) {
				t.Fatalf("put over a pre-fill entry: %v", err)
			}
		}
		if err := q.TruncateToLogEnd(physical / 2); err != nil {
			t.Fatal(err)
		}
		check(t, q)
		if q.MaxPhysical() > physical/2 {
			t.Fatalf("truncate at %d, MaxPhysical %d", physical/2, q.MaxPhysical())
		}
	})
}

// For any file contents, openExtFiles must find the same end each time, every entry before that end
// must be readable, and Put must succeed.
func FuzzExtRecover(f *testing.F) {
	if testing.Short() {
		f.Skip("too slow for -short")
	}
	encode := func(lengths ...int) (b []byte) {
		for i, n := range lengths {
			u := ExtEntry{TagsCode: int64(i), Filter: make([]byte, n)}
			b = append(b, make([]byte, u.size())...)
			u.encode(b[len(b)-int(u.size()):])
		}
		return b
	}
	f.Add(byte(100), encode(0, 5, 9, 1))
	f.Add(byte(44), append(encode(0), 0xFF, 0xFF))
	f.Add(byte(0), encode(0)[:19])
	f.Add(byte(1), bytes.Repeat([]byte{0x7F}, 200))
	random := rand.New(rand.NewPCG(1, 0))
	for range 300 {
		f.Add(byte(random.Uint32()), damaged(random, encode(random.Perm(10)...)))
	}
	f.Fuzz(func(t *testing.T, size byte, content []byte) {
		o := onDisk(1)
		o.Files.FileBytes = extHeadBytes + extSpareBytes + int64(size)
		files := unsynced()
		o.Files.Disk, o.Files.Mapper, o.CleanShutdown = files, files, false
		if len(content) > 4000 {
			t.Skip("the input is too long")
		}
		dir := dirtest.Scratch(t)
		for base := int64(0); len(content) > 0; base += o.Files.FileBytes {
			file := make([]byte, o.Files.FileBytes)
			content = content[copy(file, content):]
			if err := os.WriteFile(filepath.Join(dir, segment.FileName(base)), file, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		x, err := openExtFiles(dir, o)
		if err != nil {
			t.Fatal(err)
		}
		end := x.end.Load()
		x.Close()
		if x, err = openExtFiles(dir, o); err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		if x.end.Load() != end {
			t.Fatalf("ends at %d, then at %d", end, x.end.Load())
		}
		want := ExtEntry{TagsCode: 77, StoreTimestamp: 78}
		address, err := x.Put(want)
		if err != nil || ExtOffset(address) < end {
			t.Fatalf("put at %d, end %d: %v", ExtOffset(address), end, err)
		}
		got, ok := x.Get(address, nil)
		if !ok || got.TagsCode != want.TagsCode || got.StoreTimestamp != want.StoreTimestamp {
			t.Fatalf("%+v, %v", got, ok)
		}
		if err := x.TruncateAfter(address); err != nil {
			t.Fatal(err)
		}
	})
}

// Any bytes must decode to an entry that encodes to the same bytes. A valid entry's end must not
// overflow, and an extension address must map to a valid offset.
func FuzzEntry(f *testing.F) {
	seeds := []Entry{
		{},
		prefillEntry,
		entryAt(3),
		{PhysicalOffset: -1, Size: 1},
		{PhysicalOffset: 1<<63 - 1, Size: 1},
		{TagsCode: extAddress(0), Size: 1},
		{TagsCode: -1 << 63, Size: 1},
	}
	for _, u := range seeds {
		b := make([]byte, EntryBytes)
		EncodeEntry(b, u)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) < EntryBytes {
			return
		}
		u := DecodeEntry(b)
		again := make([]byte, EntryBytes)
		EncodeEntry(again, u)
		if !bytes.Equal(again, b[:EntryBytes]) {
			t.Fatalf("%x encodes to %x", b[:EntryBytes], again)
		}
		if u.Valid() && u.End() <= u.PhysicalOffset {
			t.Fatalf("%+v ends at %d", u, u.End())
		}
		if IsExtAddress(u.TagsCode) && (ExtOffset(u.TagsCode) < 0 || ExtOffset(u.TagsCode) > maxExtOffset) {
			t.Fatalf("tags code %d leads to %d", u.TagsCode, ExtOffset(u.TagsCode))
		}
	})
}
