package mmap

import (
	"bytes"
	"sync"
	"testing"
)

func TestUint32BE_IsBigEndian(t *testing.T) {
	b := make([]byte, 24)
	StoreUint32BE(b, 4, 0x01020304)
	StoreUint32BE(b, 8, 0x05060708)
	want := []byte{0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}
	if !bytes.Equal(b, want) {
		t.Fatalf("got % x, want % x", b, want)
	}
	if got := LoadUint32BE(b, 4); got != 0x01020304 {
		t.Errorf("got %#x", got)
	}
}

func TestUint32BE_PanicsIfUnalignedOrOutOfRange(t *testing.T) {
	b := make([]byte, 32)
	for name, f := range map[string]func(){
		"load 4 at 2":     func() { LoadUint32BE(b, 2) },
		"store 4 at 5":    func() { StoreUint32BE(b, 5, 1) },
		"4 across end":    func() { LoadUint32BE(b[:6:6], 4) },
		"negative offset": func() { LoadUint32BE(b, -4) },
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", name)
				}
			}()
			f()
		}()
	}
}

// The atomic store publishes the bytes written before it. The race detector can verify that on Go
// memory.
func TestUint32BE_PublishesEarlierWrites(t *testing.T) {
	const records = 1000
	b := make([]byte, 8+records)
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := range records {
			b[8+i] = byte(i)
			StoreUint32BE(b, 0, uint32(i+1))
		}
	})
	for seen := uint32(0); seen < records; {
		seen = LoadUint32BE(b, 0)
		for i := range seen {
			if b[8+i] != byte(i) {
				t.Fatalf("byte %d is %d after %d were published", i, b[8+i], seen)
			}
		}
	}
	wg.Wait()
}

func BenchmarkStoreUint32BE(b *testing.B) {
	word := make([]byte, 8)
	for i := 0; b.Loop(); i++ {
		StoreUint32BE(word, 4, uint32(i))
	}
}
