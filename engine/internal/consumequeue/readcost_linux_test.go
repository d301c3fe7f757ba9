package consumequeue

import (
	"fmt"
	"os"
	"testing"
)

// bytesRead returns the number of bytes that this process has read with system calls.
func bytesRead(t *testing.T) (n int64) {
	text, err := os.ReadFile("/proc/self/io")
	if err == nil {
		_, err = fmt.Sscanf(string(text), "rchar: %d", &n)
	}
	if err != nil {
		t.Skipf("cannot read the I/O counters: %v", err)
	}
	return n
}

// In apache/rocketmq#10520, correcting the minimum offsets read 975 MB to look at 4 MB.
func TestColdQueue_IsReadByThePageWithoutAMapping(t *testing.T) {
	const entries = 60_000
	root, o := t.TempDir(), onDisk(300_000)
	o.MaxMapped, o.Files.DeferMetadataSync = 1, true
	table, err := OpenTable(root, o)
	if err != nil {
		t.Fatal(err)
	}
	q, err := table.GetOrCreate("t", 0)
	if err != nil {
		t.Fatal(err)
	}
	put(t, q, 0, entries)
	table.Close()

	before := bytesRead(t)
	if table, err = OpenTable(root, o); err != nil {
		t.Fatal(err)
	}
	defer table.Close()
	q = table.Get("t", 0)
	first := corrected(t, q, 12_345*recordBytes)
	if first != 12_345 || q.Max() != entries || q.MaxPhysical() != entries*recordBytes {
		t.Errorf("the queue is [%d, %d) and ends at log offset %d", first, q.Max(), q.MaxPhysical())
	}
	if cold, err := q.ColdEntries(20_000, 8); err != nil || cold.Len() != 8 || cold.At(7) != entryAt(20_007) {
		t.Errorf("got %d cold entries, %v", cold.Len(), err)
	}
	if read := bytesRead(t) - before; read > 20*pageBytes || q.files.Last().Opened() {
		t.Errorf("read %d of %d bytes; mapped: %v", read, entries*EntryBytes, q.files.Last().Opened())
	}
}
