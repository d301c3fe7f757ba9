package consumequeue

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// benchEntries is the number of entries per file with the default options.
const benchEntries = 300_000

func BenchmarkPut(b *testing.B) {
	q := openQueue(b, b.TempDir(), onDisk(benchEntries))
	b.SetBytes(EntryBytes)
	b.ReportAllocs()
	n := int64(0)
	for b.Loop() {
		if err := q.Put(n, entryAt(n)); err != nil {
			b.Fatal(err)
		}
		n++
	}
	b.StopTimer()
	q.Close()
}

// BenchmarkPutAgain measures putting entries that already exist, as recovery does.
func BenchmarkPutAgain(b *testing.B) {
	q := openQueue(b, b.TempDir(), onDisk(benchEntries))
	put(b, q, 0, 1000)
	b.ReportAllocs()
	n := int64(0)
	for b.Loop() {
		if err := q.Put(n, entryAt(n)); err != nil {
			b.Fatal(err)
		}
		n = (n + 1) % 1000
	}
}

func BenchmarkRead(b *testing.B) {
	q := openQueue(b, b.TempDir(), onDisk(benchEntries))
	const entries = 1 << 18
	put(b, q, 0, entries)
	for _, order := range []string{"sequential", "random"} {
		b.Run("order="+order, func(b *testing.B) {
			rng := rand.New(rand.NewPCG(1, 2))
			b.ReportAllocs()
			var at, sum int64
			for b.Loop() {
				if order == "random" {
					at = rng.Int64N(entries)
				} else {
					at = (at + 1) % entries
				}
				u, ok := q.Read(at)
				if !ok {
					b.Fatal(at)
				}
				sum += u.PhysicalOffset
			}
			if sum == 0 {
				b.Fatal("nothing read")
			}
		})
	}
	q.Close()
}

func BenchmarkEntries(b *testing.B) {
	q := openQueue(b, b.TempDir(), onDisk(benchEntries))
	const entries = 1 << 16
	put(b, q, 0, entries)
	for _, limit := range []int{1, 32, 800} {
		b.Run(fmt.Sprintf("limit=%d", limit), func(b *testing.B) {
			b.ReportAllocs()
			var at, sum int64
			for b.Loop() {
				entries, err := q.Entries(at, limit)
				if err != nil {
					b.Fatal(err)
				}
				for i := range entries.Len() {
					sum += int64(entries.At(i).Size)
				}
				entries.Release()
				at = (at + int64(limit)) % (1 << 15)
			}
			if sum == 0 {
				b.Fatal("nothing read")
			}
		})
	}
	q.Close()
}

func BenchmarkSearchByTime(b *testing.B) {
	q := openQueue(b, b.TempDir(), onDisk(benchEntries))
	const entries = 1 << 18
	put(b, q, 0, entries)
	storeTime := func(_ int64, u Entry) (int64, error) { return u.PhysicalOffset, nil }
	b.ReportAllocs()
	at := int64(0)
	for b.Loop() {
		if got, err := q.SearchByTime(TimeSearch{Ms: at * recordBytes, StoreTime: storeTime}); got != at || err != nil {
			b.Fatal(got)
		}
		at = (at + 7919) % entries
	}
	b.StopTimer()
	q.Close()
}

// BenchmarkOpenTable opens many queues, each with one file that is a third full.
func BenchmarkOpenTable(b *testing.B) {
	for _, queues := range []int{100, 1000} {
		root := b.TempDir()
		const perFile = 3000
		content := make([]byte, perFile*EntryBytes)
		for n := range int64(perFile / 3) {
			EncodeEntry(content[n*EntryBytes:], entryAt(n))
		}
		for n := range queues {
			dir := filepath.Join(root, fmt.Sprint("topic", n/8), fmt.Sprint(n%8))
			if err := os.MkdirAll(dir, 0o755); err != nil {
				b.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "00000000000000000000"), content, 0o644); err != nil {
				b.Fatal(err)
			}
		}
		for _, clean := range []bool{true, false} {
			b.Run(fmt.Sprintf("queues=%d/clean=%v", queues, clean), func(b *testing.B) {
				o := onDisk(perFile)
				o.CleanShutdown = clean
				for b.Loop() {
					table, err := OpenTable(root, o)
					if err != nil {
						b.Fatal(err)
					}
					table.Close()
				}
				b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*queues), "µs/queue")
			})
		}
	}
}
