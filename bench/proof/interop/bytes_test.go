package interop

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestStoresOfOneScriptAreIdentical(t *testing.T) {
	script := Generate(Spec{Seed: 9, Operations: 300})
	one, _ := written(t, script)
	other, _ := written(t, script)
	r, err := CompareBytes(one, other)
	if err != nil {
		t.Fatal(err)
	}
	if r.Records < 300 || r.Blanks < 2 || r.Queues < 6 || r.Entries < 200 || r.DelayedTagsCodes == 0 {
		t.Errorf("%+v: want all of the script, and delayed messages", r)
	}
	if r.RewrittenProperties+r.Sizes+r.PhysicalOffsets+r.BlankPlaces > 0 {
		t.Errorf("%+v: want nothing but clocks to differ", r)
	}
	if text := r.String(); !strings.Contains(text, "store timestamp") || strings.Contains(text, "place of a blank") {
		t.Errorf("got %q, want what differs and nothing else", text)
	}
}

// One byte that is not as it was is found, wherever it is.
func TestOneByteIsFound(t *testing.T) {
	script := Generate(Spec{Seed: 9, Operations: 300, NoRewritten: true})
	whole, _ := written(t, script)
	c, err := readContents(whole)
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
		"unit size":    {"consumequeue/AaTopic/0/00000000000000000000", 20 + 11},
	} {
		other, _ := written(t, script)
		path := filepath.Join(other, filepath.FromSlash(c.file))
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		b[c.at] ^= 1
		if err := os.WriteFile(path, b, 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := CompareBytes(whole, other); !errors.Is(err, ErrDiffers) {
			t.Errorf("%s: %v, want ErrDiffers", name, err)
		}
	}
}
