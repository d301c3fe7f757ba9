package consumequeue

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

func openExt(t testing.TB, dir string, o Options) *extFiles {
	t.Helper()
	x, err := openExtFiles(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x
}

// extOptions returns options for extension files of fileBytes bytes.
func extOptions(fileBytes int64) Options {
	o, _ := onHeap(1)
	o.Files.FileBytes = fileBytes
	return o
}

// extEntry returns test entry n, whose filter length depends on n.
func extEntry(n int) ExtEntry {
	return ExtEntry{
		TagsCode:       int64(n) * 31,
		StoreTimestamp: 1_700_000_000_000 + int64(n),
		Filter:         bytes.Repeat([]byte{byte(n)}, n%5*3),
	}
}

// fillExt puts entries [0, n) and returns their addresses.
func fillExt(t testing.TB, x *extFiles, n int) []int64 {
	t.Helper()
	var addresses []int64
	for i := range n {
		address, err := x.Put(extEntry(i))
		if err != nil {
			t.Fatal(err)
		}
		if !IsExtAddress(address) {
			t.Fatalf("entry %d: %d is no address", i, address)
		}
		addresses = append(addresses, address)
	}
	return addresses
}

// wantExt checks that exactly the entries in [from, to) exist.
func wantExt(t testing.TB, x *extFiles, addresses []int64, from, to int) {
	t.Helper()
	for i, address := range addresses {
		u, ok := x.Get(address, nil)
		want := extEntry(i)
		if ok != (i >= from && i < to) {
			t.Fatalf("entry %d of [%d, %d): found %v", i, from, to, ok)
		}
		same := u.TagsCode == want.TagsCode && u.StoreTimestamp == want.StoreTimestamp &&
			bytes.Equal(u.Filter, want.Filter)
		if ok && !same {
			t.Fatalf("entry %d: %+v, expected %+v", i, u, want)
		}
	}
}

func TestExt_FileFormat(t *testing.T) {
	dir := dirtest.Scratch(t)
	x := openExt(t, dir, extOptions(60))
	entries := []ExtEntry{
		{TagsCode: -2, StoreTimestamp: 3, Filter: []byte{0xAA, 0xBB}},
		{TagsCode: 5},
		{TagsCode: 6},
	}
	for i, u := range entries {
		address, err := x.Put(u)
		if want := []int64{0, 22, 60}[i]; err != nil || ExtOffset(address) != want {
			t.Fatalf("entry %d at %d, %v; expected %d", i, ExtOffset(address), err, want)
		}
	}
	if err := x.Sync(); err != nil {
		t.Fatal(err)
	}
	for base, want := range map[int64]string{
		0:  "0016fffffffffffffffe00000000000000030002aabb" + "0014000000000000000500000000000000000000" + "ffff",
		60: "0014000000000000000600000000000000000000",
	} {
		got, err := os.ReadFile(filepath.Join(dir, segment.FileName(base)))
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want+strings.Repeat("0", 120-len(want)), hex.EncodeToString(got)); d != "" {
			t.Errorf("file %d:\n%s", base, d)
		}
	}
}

func TestExt_KeepsEntriesAcrossFilesAndRestarts(t *testing.T) {
	for _, fileBytes := range []int64{36, 60, 100, 1000} {
		bothWays(t, func(t *testing.T, clean bool) {
			dir := dirtest.Scratch(t)
			o := extOptions(fileBytes)
			x := openExt(t, dir, o)
			var addresses []int64
			for i := range 40 {
				address, err := x.Put(extEntry(i))
				if size := int64(20 + i%5*3); size+4 > fileBytes {
					if !errors.Is(err, errInvalid) {
						t.Fatalf("entry of %d bytes in files of %d: %v", size, fileBytes, err)
					}
					addresses = append(addresses, 0)
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				addresses = append(addresses, address)
			}
			for range 3 {
				for i, address := range addresses {
					u, ok := x.Get(address, nil)
					if ok != IsExtAddress(address) || ok && u.TagsCode != extEntry(i).TagsCode {
						t.Fatalf("entry %d: %+v, %v", i, u, ok)
					}
				}
				x.Close()
				o.CleanShutdown = clean
				x = openExt(t, dir, o)
				address, err := x.Put(extEntry(len(addresses)))
				if err == nil {
					addresses = append(addresses, address)
				}
			}
		})
	}
}

func TestExt_RejectsOversizedEntries(t *testing.T) {
	x := openExt(t, dirtest.Scratch(t), extOptions(1<<20))
	if _, err := x.Put(ExtEntry{Filter: make([]byte, maxFilterBytes+1)}); !errors.Is(err, errInvalid) {
		t.Errorf("filter above the limit: %v", err)
	}
	address, err := x.Put(ExtEntry{Filter: make([]byte, maxFilterBytes)})
	if err != nil {
		t.Fatal(err)
	}
	if u, ok := x.Get(address, nil); !ok || len(u.Filter) != maxFilterBytes {
		t.Errorf("largest filter: %d bytes, %v", len(u.Filter), ok)
	}
	o := extOptions(23)
	if _, err := openExtFiles(dirtest.Scratch(t), o); err == nil {
		t.Error("files that hold no entry")
	}
}

func TestExt_GetRejectsInvalidAddresses(t *testing.T) {
	x := openExt(t, dirtest.Scratch(t), extOptions(100))
	addresses := fillExt(t, x, 10)
	end := x.end.Load()
	found := 0
	for offset := int64(0); offset < end+200; offset++ {
		if _, ok := x.Get(extAddress(offset), nil); ok {
			found++
		}
	}
	if found < len(addresses) || found > len(addresses)+5 {
		t.Errorf("%d of %d offsets are entries, %d were put", found, end, len(addresses))
	}
	for _, none := range []int64{0, 1, -5, extAddress(maxExtOffset)} {
		if _, ok := x.Get(none, nil); ok {
			t.Errorf("%d is an address", none)
		}
	}
	buf := make([]byte, 0, 64)
	address := addresses[4]
	if n := testing.AllocsPerRun(50, func() { x.Get(address, buf) }); n != 0 {
		t.Errorf("Get into a buffer allocates %v times", n)
	}
}

// RocketMQ truncates the extension only if its queue has lost all files, so it keeps the entries of
// truncated messages forever.
func TestExt_TruncateAfterRemovesLaterEntries(t *testing.T) {
	for keep := range 13 {
		t.Run(fmt.Sprintf("keep=%d", keep), func(t *testing.T) {
			o := extOptions(100)
			dir := dirtest.Scratch(t)
			x := openExt(t, dir, o)
			addresses := fillExt(t, x, 12)
			last := int64(0)
			if keep > 0 {
				last = addresses[min(keep, 12)-1]
			}
			if err := x.TruncateAfter(last); err != nil {
				t.Fatal(err)
			}
			wantExt(t, x, addresses, 0, keep)
			x.Close()
			x = openExt(t, dir, o)
			wantExt(t, x, addresses, 0, keep)
			if keep < 12 {
				if again, err := x.Put(extEntry(keep)); err != nil || again > addresses[keep] {
					t.Errorf("next entry goes to %d (%v), expected at most %d",
						ExtOffset(again), err, ExtOffset(addresses[keep]))
				}
			}
		})
	}
}

func TestExt_TruncateAfterRejectsUnknownAddress(t *testing.T) {
	x := openExt(t, dirtest.Scratch(t), extOptions(100))
	if err := x.TruncateAfter(0); err != nil {
		t.Errorf("empty extension: %v", err)
	}
	addresses := fillExt(t, x, 12)
	if err := x.TruncateAfter(addresses[3] + 1); !errors.Is(err, ErrNotFound) {
		t.Errorf("truncate within an entry: %v", err)
	}
	wantExt(t, x, addresses, 0, 12)
}

func TestExt_DeleteBeforeRemovesExpiredFiles(t *testing.T) {
	x := openExt(t, dirtest.Scratch(t), extOptions(100))
	addresses := fillExt(t, x, 12) // 26 bytes each on average, 3 per file
	if n, err := x.DeleteBefore(0); n != 0 || err != nil {
		t.Errorf("no address: %d deleted (%v)", n, err)
	}
	first := 7
	n, err := x.DeleteBefore(addresses[first])
	if n == 0 || err != nil {
		t.Fatalf("%d deleted (%v)", n, err)
	}
	base := x.files.Files()[0].Base()
	if base > ExtOffset(addresses[first]) || base+100 <= ExtOffset(addresses[first]) {
		t.Errorf("first file starts at %d, first live entry at %d", base, ExtOffset(addresses[first]))
	}
	for i, address := range addresses {
		if _, ok := x.Get(address, nil); ok != (ExtOffset(address) >= base) {
			t.Errorf("entry %d: %v", i, ok)
		}
	}
	if n, err := x.Reap(); n != 0 || err != nil {
		t.Errorf("%d held (%v)", n, err)
	}
	if n, err := x.DeleteBefore(extAddress(maxExtOffset)); err != nil || x.files.Last() == nil {
		t.Errorf("%d deleted (%v), the last file too", n, err)
	}
	if err := x.Destroy(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(x.files.Dir()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("directory: %v", err)
	}
}

// A torn entry ends its own file but not later files, and no entry is appended among the torn
// bytes.
func TestExt_TornEntryEndsOnlyItsFile(t *testing.T) {
	o := extOptions(100)
	dir := dirtest.Scratch(t)
	x := openExt(t, dir, o)
	addresses := fillExt(t, x, 12)
	x.Close()
	f, err := os.OpenFile(filepath.Join(dir, segment.FileName(100)), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte{0, 0}, 0); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	o.CleanShutdown = false
	x = openExt(t, dir, o)
	for i, address := range addresses {
		offset := ExtOffset(address)
		if _, ok := x.Get(address, nil); ok != (offset != 100) {
			t.Errorf("entry %d at %d: %v", i, offset, ok)
		}
	}
	address, err := x.Put(extEntry(1))
	if err != nil || address <= addresses[11] {
		t.Errorf("next entry at %d (%v), expected after %d", ExtOffset(address), err, ExtOffset(addresses[11]))
	}
}

func TestExt_StaysConsistentAfterFailures(t *testing.T) {
	o, heap := onHeap(5)
	dir := dirtest.Scratch(t)
	x := openExt(t, dir, o)
	addresses := fillExt(t, x, 3)
	broken := errors.New("input/output error")
	heap.Fail(broken, 1, mmaptest.OpMap)
	big := ExtEntry{TagsCode: 1, Filter: make([]byte, 60)}
	if _, err := x.Put(big); !errors.Is(err, broken) {
		t.Errorf("put: %v", err)
	}
	wantExt(t, x, addresses, 0, 3)
	address, err := x.Put(big)
	if err != nil {
		t.Fatal(err)
	}
	if u, ok := x.Get(address, nil); !ok || u.TagsCode != 1 || len(u.Filter) != 60 {
		t.Errorf("%+v, %v", u, ok)
	}
	heap.Fail(broken, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	if err := x.Sync(); !errors.Is(err, broken) || !segment.WritesLost(err) {
		t.Errorf("sync: %v", err)
	}
}

// A read after Close must not truncate the extension.
func TestExt_IsNotTruncatedAfterClose(t *testing.T) {
	o := onDisk(100)
	o.ExtRoot, o.ExtFileBytes = dirtest.Scratch(t), 1000
	dir := filepath.Join(dirtest.Scratch(t), "topic", "0")
	q := openQueue(t, dir, o)
	for n := range int64(3) {
		if err := q.PutExtended(n, entryAt(n), 1000+n); err != nil {
			t.Fatal(err)
		}
	}
	u, _ := q.Read(2)
	q.Close()
	if x, ok := q.ReadExt(u.TagsCode); ok {
		t.Errorf("closed queue returns %+v", x)
	}
	q = openQueue(t, dir, o)
	if x, ok := q.ReadExt(u.TagsCode); !ok || x.TagsCode != entryAt(2).TagsCode || x.StoreTimestamp != 1002 {
		t.Errorf("extension entry %+v, %v", x, ok)
	}
}
