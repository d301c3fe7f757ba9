package scenario

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
)

// These tests count the major page faults of the process, each of which is a wait for one read
// request. They must not run in parallel with other tests.

const (
	scannedBytes = 6 << 20
	// bytesPerFault is the least that a scan must read, on average, each time it waits for the disk.
	bytesPerFault = 64 << 10
)

// inLargeRequests checks that scan reads n bytes that are not cached with few major page faults.
func inLargeRequests(t *testing.T, n int64, scan func()) {
	t.Helper()
	var before, after syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &before)
	scan()
	if err := errors.Join(err, syscall.Getrusage(syscall.RUSAGE_SELF, &after)); err != nil {
		t.Fatal(err)
	}
	faults, read := after.Majflt-before.Majflt, (after.Inblock-before.Inblock)*512
	if read == 0 {
		t.Skip("nothing was read from a disk; the temporary directory is probably in memory")
	}
	t.Logf("%d major page faults, %d bytes read", faults, read)
	if faults > n/bytesPerFault {
		t.Errorf("%d major page faults for %d bytes, want at most %d", faults, n, n/bytesPerFault)
	}
}

// fillAndEvict puts messages with keys until the log has n bytes, and evicts it.
func fillAndEvict(t *testing.T, s *Store, n int64, bodyBytes int) {
	t.Helper()
	for i := 0; logOf(s).Appended() < n; i++ {
		put(t, s, keyedMessage("t", "", fmt.Sprint("key-", i), text(body(i), bodyBytes)))
	}
	if !s.Options().Replicated {
		dispatched(t, s)
	}
	if err := logOf(s).Evict(); err != nil {
		t.Fatal(err)
	}
}

// evictFiles drops the files of a closed store from the page cache.
func evictFiles(t *testing.T, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), fsutil.Evict(f, 0, 0), f.Close())
	})
	if err != nil {
		t.Fatal(err)
	}
}

// scanned returns options for a store whose log is scanned. Its queue and index need few files.
func scanned(o Options) Options {
	o.CommitLogFileBytes, o.ConsumeQueueFileBytes = 4<<20, 200_000
	o.IndexSlots, o.IndexItems, o.Populate = 100, 10_000, PopulateNone
	return small(o)
}

// A dispatcher that took one fault for each page never caught up with 3 MB/s of puts. Here the
// confirmed offset holds it back until the log has been evicted.
func TestReadAhead_DispatcherThatIsBehind(t *testing.T) {
	skipIfShort(t)
	for name, o := range map[string]Options{
		"default":       {ColdAfterBytes: 1},
		"random, fault": {Advise: AdviseRandom, ColdRead: ColdFault},
	} {
		t.Run(name, func(t *testing.T) {
			o.Replicated = true
			s := openUnaudited(t, t.TempDir(), scanned(o), "the audit does not confirm its own puts")
			fillAndEvict(t, s, scannedBytes, 3000)
			read(t, s, 0) // a read that misses turns the kernel's read-ahead off for the file
			inLargeRequests(t, scannedBytes, func() {
				if err := s.Confirm(logOf(s).Appended()); err != nil {
					t.Fatal(err)
				}
				dispatched(t, s)
			})
			checkDerived(t, s)
		})
	}
}

// After a reboot, the current file was read one page at a time, because it has no read-ahead and its
// records counted as recent (fluvio issue 1645). Recent records can also be evicted while the store
// is open.
func TestReadAhead_ConsumerOfRecentRecordsThatAreNotCached(t *testing.T) {
	skipIfShort(t)
	for _, reboot := range []bool{true, false} {
		dir, o := t.TempDir(), scanned(Options{ColdAfterBytes: backlogFits})
		o.CommitLogFileBytes, o.Populate = 16<<20, PopulateWindow
		s := openStore(t, dir, o)
		all := putMiB(t, s, scannedBytes>>20)
		dispatched(t, s)
		noErrors(t, s.Flush())
		if reboot {
			noErrors(t, s.Close())
			s = openStore(t, dir, o)
		}
		view, _, err := logOf(s).ViewRange(0, logOf(s).Appended())
		noErrors(t, err, unix.Madvise(view.Bytes(), unix.MADV_DONTNEED))
		view.Release()
		evictFiles(t, filepath.Join(dir, "commitlog"))
		inLargeRequests(t, scannedBytes, func() { noErrors(t, consume(s, all, 32)) })
		if n := s.Snapshot().CommitLog.DirectBlockBytes; n > 0 {
			t.Errorf("reboot %v: %d bytes of a backlog that fits were kept out of the page cache", reboot, n)
		}
	}
}

func TestReadAhead_Recovery(t *testing.T) {
	skipIfShort(t)
	for name, c := range map[string]struct {
		bodyBytes int
		corrupt   bool
	}{
		"small records":           {bodyBytes: 3000},
		"records of 3 MiB":        {bodyBytes: 3 << 20},
		"search after corruption": {bodyBytes: 3000, corrupt: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			o := scanned(Options{Advise: AdviseRandom, OnCorruption: CorruptionSkip})
			s := openUnaudited(t, dir, o, "the test opens the directory again")
			fillAndEvict(t, s, scannedBytes, c.bodyBytes)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if c.corrupt {
				patch(t, dir, o.CommitLogFileBytes, 0, func(b []byte) { clear(b[:3<<20]) })
			}
			evictFiles(t, dir)
			inLargeRequests(t, scannedBytes, func() { openUnaudited(t, dir, o, "its log may be corrupt") })
		})
	}
}

func TestRecovery_DropsOldDataThatItHasRead(t *testing.T) {
	skipIfShort(t)
	const logBytes = 3 * scannedBytes
	dir := t.TempDir()
	o := scanned(Options{ColdAfterBytes: 2 << 20})
	s := openStore(t, dir, o)
	fillAndEvict(t, s, logBytes, 100_000)
	if cached := cachedLogBytes(t, s, logOf(s).LastFileEnd()); cached > logBytes/2 {
		t.Skipf("cannot evict the log: %d bytes are cached", cached)
	}
	queues := filepath.Join(dir, "consumequeue")
	err := errors.Join(s.Close(), os.RemoveAll(queues), os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	s = openStore(t, dir, o)
	if cached := cachedLogBytes(t, s, logOf(s).LastFileEnd()); cached > logBytes*2/3 {
		t.Errorf("%d of the log's %d bytes are cached", cached, logBytes)
	}
	checkDerived(t, s)
}
