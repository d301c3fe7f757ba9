package interop

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCompareBytes_AcceptsStoresFromSameScript(t *testing.T) {
	script := Generate(Spec{Seed: 9, Operations: 300})
	one, _ := writeStore(t, script)
	other, _ := writeStore(t, script)
	r, err := CompareBytes(one, other)
	if err != nil {
		t.Fatal(err)
	}
	if r.Records < 300 || r.Blanks < 2 || r.Queues < 6 || r.Entries < 200 || r.DeliveryTimeDiffs == 0 {
		t.Errorf("got %+v, want the whole script to be compared, including delayed messages", r)
	}
	if r.RewrittenProperties+r.SizeDifferences > 0 {
		t.Errorf("got %+v, want only timestamps to differ", r)
	}
}

// A single flipped bit is detected in message records, blank records and queue entries.
func TestCompareBytes_DetectsFlippedBit(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	script := Generate(Spec{Seed: 9, Operations: 300, NoDelayed: true})
	original, _ := writeStore(t, script)
	c, err := readContents(original)
	if err != nil {
		t.Fatal(err)
	}
	third := &c.records[2]
	for name, c := range map[string]struct {
		file string
		at   int64
	}{
		"body CRC":     {"commitlog/00000000000000000000", third.offset + 11},
		"queue offset": {"commitlog/00000000000000000000", third.offset + 27},
		"born time":    {"commitlog/00000000000000000000", third.offset + 47},
		"properties":   {"commitlog/00000000000000000000", third.offset + int64(third.Size) - 1},
		"blank filler": {"commitlog/00000000000000000000", 64<<10 - 1},
		"tags code":    {"consumequeue/AaTopic/0/00000000000000000000", 19},
		"offset":       {"consumequeue/AaTopic/0/00000000000000000000", 20 + 6},
		"entry size":   {"consumequeue/AaTopic/0/00000000000000000000", 20 + 11},
	} {
		other, _ := writeStore(t, script)
		path := filepath.Join(other, filepath.FromSlash(c.file))
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		b[c.at] ^= 1
		if err := os.WriteFile(path, b, 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := CompareBytes(original, other); !errors.Is(err, errDiffers) {
			t.Errorf("%s: got error %v, want errDiffers", name, err)
		}
	}
}
