package measure_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"commitlab/bench/measure"
)

// A directory's page cache usage is counted completely or not at all, because a partial count would
// look like low usage.
func TestPageCache_IsCountedPerDirectory(t *testing.T) {
	dir := t.TempDir()
	write := func(part string, files int) string {
		path := filepath.Join(dir, part)
		for i := range files {
			if err := os.MkdirAll(path, 0o777); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(path, strconv.Itoa(i)), make([]byte, 3*os.Getpagesize()), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		return path
	}
	parts := map[string]string{"log": write("log", 2), "queues": write("queues", 257), "index": filepath.Join(dir, "none")}
	cache := measure.TickSystem(parts).Cache
	if _, counted := cache["log"]; !counted {
		t.Skip("needs cachestat(2), which was added in Linux 6.5")
	}
	if got, want := cache["log"].Cached, int64(6*os.Getpagesize()); got != want || len(cache) != 1 {
		t.Errorf("cached are %+v, want %d bytes of the log and nothing else", cache, want)
	}
}

// BenchmarkTickSystem measures the cost of sampling the system counters at a tick, for a store with
// a cached 256 MiB commit log, 64 queues and one index file.
func BenchmarkTickSystem(b *testing.B) {
	dir := b.TempDir()
	files := map[string]string{}
	for part, sizes := range map[string][2]int{"log": {4, 64 << 20}, "queues": {64, 64 << 10}, "index": {1, 4 << 20}} {
		files[part] = filepath.Join(dir, part)
		if err := os.Mkdir(files[part], 0o777); err != nil {
			b.Fatal(err)
		}
		for i := range sizes[0] {
			if err := os.WriteFile(filepath.Join(files[part], strconv.Itoa(i)), make([]byte, sizes[1]), 0o666); err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		runtime.KeepAlive(measure.TickSystem(files))
	}
}
