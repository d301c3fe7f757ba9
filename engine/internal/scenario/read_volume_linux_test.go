package scenario

import (
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
)

// These tests count the bytes that the process reads. They must not run in parallel with others.

var (
	largeLogGiB = flag.Int64("large-log", 0, "measure what Open reads of a log of this many GiB")
	largeBody   = flag.Int("large-body", 1024, "bytes in the body of each message of -large-log")
)

// The counters of /proc/self/io.
const (
	fromDisk      = "read_bytes"
	bySystemCalls = "rchar" // includes holes and cached data
)

// bytesRead returns by how much a counter of /proc/self/io grows during work.
func bytesRead(t *testing.T, counter string, work func()) int64 {
	t.Helper()
	current := func() (n int64) {
		all, err := os.ReadFile("/proc/self/io")
		if err != nil {
			t.Skipf("the kernel does not count reads: %v", err)
		}
		_, value, _ := strings.Cut(string(all), counter+":")
		if _, err := fmt.Sscan(value, &n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := current()
	work()
	return current() - before
}

// A child process fills a store that has default options, and is killed at full speed. The test
// opens that store, closes it and opens it again, each time with nothing in the page cache. Apart
// from the log after the checkpoint, what Open reads must not depend on the size of the store.
func TestOpen_ReadsLittleOfALargeStore(t *testing.T) {
	if *largeLogGiB == 0 {
		t.Skip("needs -large-log")
	}
	const childDir = "COMMITLAB_LARGE_STORE"
	for name, hasKey := range map[string]func(i int) bool{
		"many keys":   func(int) bool { return true },
		"one old key": func(i int) bool { return i == 0 },
		"no key":      func(int) bool { return false },
	} {
		t.Run(name, func(t *testing.T) {
			if dir := os.Getenv(childDir); dir != "" {
				fillUntilKilled(t, dir, hasKey)
			}
			dir := t.TempDir()
			child := exec.Command(os.Args[0], "-test.run="+t.Name(),
				fmt.Sprint("-large-log=", *largeLogGiB), fmt.Sprint("-large-body=", *largeBody))
			child.Env = append(os.Environ(), childDir+"="+dir)
			output, err := child.CombinedOutput()
			if child.ProcessState == nil || child.ProcessState.Exited() {
				t.Fatalf("the writer was not killed: %v\n%s", err, output)
			}
			for _, after := range []string{"a kill", "Close"} {
				saved := readCheckpoint(t, dir)
				checkpointed := min(saved.Positions.LogDurable, saved.Positions.QueuesDurable)
				evictFiles(t, dir)
				var s *Store
				n := bytesRead(t, fromDisk, func() { s = openWithDefaults(t, dir) })
				r := s.Snapshot().Recovery
				t.Logf("after %s: read %d MiB, verified %d of %d MiB (%s)",
					after, n>>20, r.BytesScanned>>20, r.EndOffset>>20, r.Reason)
				const fixedBytes = 512 << 20 // mainly for the last index file
				mostBytes := fixedBytes + r.EndOffset - checkpointed
				if n == 0 || n > mostBytes {
					t.Errorf("after %s: read %d bytes from a disk, want 1 to %d", after, n, mostBytes)
				}
				if hasKey(0) && len(queryAll(t, s, "t", "key-0")) != 1 {
					t.Errorf("after %s: the oldest key is not found once", after)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func openWithDefaults(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir, Options{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// fillUntilKilled writes to 64 queues until the last file of the large log is nearly full, and then
// kills the process.
func fillUntilKilled(t *testing.T, dir string, hasKey func(i int) bool) {
	s := openWithDefaults(t, dir)
	content := text("body", *largeBody)
	keyless := newMessage("t", 0, content)
	for i := 0; logOf(s).Appended() < *largeLogGiB<<30-1<<20; i++ {
		m := keyless
		if hasKey(i) {
			m = keyedMessage("t", "", fmt.Sprint("key-", i), "")
			m.Body = keyless.Body
		}
		m.QueueID = int32(i % 64)
		if _, err := s.PutContext(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	t.Fatal(syscall.Kill(os.Getpid(), syscall.SIGKILL))
}

func TestOpen_AfterAKillOmitsDurableQueueEntries(t *testing.T) {
	const entries, queueBytes = 20_000, 20 * 20_000
	o := scanned(Options{})
	o.ConsumeQueueFileBytes = queueBytes + 1000
	s := openUnaudited(t, scratch(t), o, "only its copy matters")
	for range entries {
		put(t, s, unwaited("t", 0, "m"))
	}
	checkpointAll(t, s)
	dir := kill(t, s)
	n := bytesRead(t, bySystemCalls, func() { s = openUnaudited(t, dir, o, "an audit would take long") })
	if n > queueBytes/2 {
		t.Errorf("read %d bytes for a durable queue of %d", n, queueBytes)
	}
	if next := put(t, s, unwaited("t", 0, "m")).QueueOffset; next != entries {
		t.Errorf("the queue continues at %d, want %d", next, entries)
	}
}

func TestRepairAndAudit_ReadNoHoles(t *testing.T) {
	skipIfShort(t)
	const size = 40_000_000 // of each kind of file
	o := small(Options{
		CommitLogFileBytes: 40 << 20, ConsumeQueueFileBytes: size, IndexSlots: size / 80, IndexItems: size / 20,
		Populate: PopulateNone,
	})
	dir := scratch(t)
	ctx := t.Context()
	s := openUnaudited(t, dir, o, "the test verifies it")
	put(t, s, keyedMessage("t", "", "key", "body"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	discard := func(fmt.Stringer) error { return nil }
	var err error
	for name, command := range map[string]func(){
		"verify":       func() { _, err = audit.Verify(ctx, dir, audit.Options{}) },
		"stat":         func() { _, err = audit.ReadStat(ctx, dir) },
		"dump records": func() { err = audit.Dump{}.Records(ctx, dir, discard) },
		"dump entries": func() { err = audit.Dump{}.Entries(ctx, dir, discard) },
		"repair":       func() { _, err = Repair(ctx, dir, o) },
	} {
		n := bytesRead(t, bySystemCalls, command)
		if err != nil || n > size/2 {
			t.Errorf("%s read %d bytes for one message (%v)", name, n, err)
		}
	}
}

// Open looks at the start of each file, and for keys before the first one that is indexed.
func TestOpen_ReadsLittleOfEachOldFile(t *testing.T) {
	skipIfShort(t)
	const size, files = 1 << 20, 64
	dir := t.TempDir()
	o := small(Options{CommitLogFileBytes: size})
	s := openUnaudited(t, dir, o, "the test opens the directory again")
	m := unwaited("t", 0, text("x", 20_000))
	for logOf(s).Appended() < files*size {
		put(t, s, m)
	}
	put(t, s, keyedMessage("t", "", "key", "new"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	evictFiles(t, dir)
	n := bytesRead(t, fromDisk, func() { openUnaudited(t, dir, o, "an audit would take long") })
	if n > files*size/2 {
		t.Errorf("read %d bytes of a log of %d", n, files*size)
	}
}

func TestDump_StartsNearTheRequestedOffset(t *testing.T) {
	skipIfShort(t)
	dir, _, _, last := largeFile(t)
	var lines []fmt.Stringer
	n := bytesRead(t, bySystemCalls, func() {
		err := audit.Dump{From: last.PhysicalOffset - 1}.Records(t.Context(), dir, func(line fmt.Stringer) error {
			lines = append(lines, line)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	})
	if len(lines) != 1 || n > last.PhysicalOffset/2 {
		t.Errorf("read %d bytes for %v, want only the last record", n, lines)
	}
}
