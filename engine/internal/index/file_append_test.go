package index

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// The small layout makes the keys of a group share slots, and groups cross the ends of files.
func TestAdd_GroupsWriteTheSameFilesAsSingleRecords(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var records []*Record
	storeMs := int64(1_000_000)
	for i := range int64(400) {
		storeMs += []int64{0, 0, 1, 700, -900}[rng.IntN(5)]
		keys := make([]string, []int{0, 1, 1, 3, 2 * maxGroupItems}[rng.IntN(5)])
		for k := range keys {
			keys[k] = fmt.Sprint(rng.IntN(50))
		}
		records = append(records, record(100*i, storeMs, keys...))
	}
	single, grouped := newFixture(t).open(small), newFixture(t).open(small)
	for _, r := range records {
		hashed := *r
		single.HashKeys(&hashed)
		for _, hash := range hashed.hashes {
			if err := single.Put(hash, r.Physical, r.StoreMs); err != nil {
				t.Fatal(err)
			}
		}
	}
	for from := 0; from < len(records); from += 7 { // each group repeats two records
		group := records[from:min(from+9, len(records))]
		if added, err := grouped.Add(group...); added != len(group) || err != nil {
			t.Fatalf("added %d of %d records: %v", added, len(group), err)
		}
	}
	same := func(a, b *File) bool {
		return bytes.Equal(a.contents(), b.contents()) && a.timesOrdered.Load() == b.timesOrdered.Load()
	}
	if !slices.EqualFunc(single.Files(), grouped.Files(), same) {
		t.Errorf("the %d files differ from the %d written item by item", len(grouped.Files()), len(single.Files()))
	}
}
