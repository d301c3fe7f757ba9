package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// These tests cover the cost of Open: how much of the log it reads and what each queue adds.

// In apache/rocketmq#7233 the log time in the checkpoint never advanced in one flush mode, so every
// start read the whole log. In every mode, Open after a kill reads only the files that were not
// known to be durable.
func TestOpen_AfterAKillReadsFromTheCheckpoint(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		for _, path := range syncPaths {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				o := small(Options{
					Flush:                     flush,
					SyncPath:                  path,
					CommitLogFileBytes:        fileBytes,
					FlushThoroughInterval:     20 * time.Millisecond,
					FlushIntervalConsumeQueue: 5 * time.Millisecond,
				})
				s := openStore(t, scratch(t), o)
				for logOf(s).Appended() < 30*fileBytes {
					put(t, s, unwaited("t", 0, text("x", 700)))
				}
				end := logOf(s).Appended()
				eventually(t, "a checkpoint within one file of the end", func() bool {
					p := checkpointNow(t, s).Positions
					slowest := min(p.LogDurable, p.QueuesDurable, p.Indexed, p.DelaysSaved)
					return slowest >= end-fileBytes
				})
				put(t, s, unwaited("t", 0, text("last", 700)))
				again := openStore(t, kill(t, s), o)
				r := again.Snapshot().Recovery
				const maxScanned = 3 // the last two files with records, and the preallocated one
				if r.Clean || r.Files < 30 || r.FilesScanned > maxScanned {
					t.Errorf("%d of %d files were read (%s)", r.FilesScanned, r.Files, r.Reason)
				}
				checkDerived(t, again)
			})
		}
	}
}

// manyQueues writes 50 log files below dir, with at least one message for each queue. It returns
// one directory as left by Close and one as left by a kill.
func manyQueues(t testing.TB, dir string, queues int, o Options) (closed, killed string) {
	t.Helper()
	closed, killed = filepath.Join(dir, "closed"), filepath.Join(dir, "killed")
	s := openStore(t, closed, o)
	for i := 0; logOf(s).Appended() < 50*o.CommitLogFileBytes || i < queues; i++ {
		n := i % queues
		put(t, s, newMessage(fmt.Sprint("topic", n/100), int32(n%100), text(body(i), 200)))
	}
	dispatched(t, s)
	if _, err := partsOf(s).Queues.Sync(0, partsOf(s).Dispatcher.ReportCorruption); err != nil { // creates all files
		t.Fatal(err)
	}
	saveCheckpoint(t, s)
	if err := os.CopyFS(killed, os.DirFS(closed)); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return closed, killed
}

// processorTime returns the user and system CPU time of this process. Unlike elapsed time, it does
// not depend on other load on the machine.
func processorTime(t testing.TB) time.Duration {
	t.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// In apache/rocketmq#472 a start took minutes with many queues, and hours after a kill. Here 200
// times as many queues must cost far less than 200 times the CPU time, and Open reads only the last
// log files after a clean shutdown. BenchmarkOpen measures the elapsed time.
func TestOpen_CostsLittlePerQueue(t *testing.T) {
	skipIfShort(t)
	o := small(Options{CommitLogFileBytes: 64 << 10, ConsumeQueueFileBytes: 100 * consumequeue.EntryBytes})
	const few, many, most = 10, 2000, 100
	took := make(map[int][2]time.Duration) // fastest of three runs, closed and killed
	for _, queues := range []int{few, many} {
		closed, killed := manyQueues(t, scratch(t), queues, o)
		var shortest [2]time.Duration
		for i, dir := range []string{closed, killed} {
			for range 3 {
				marker := storedir.Layout(dir).AbortMarker()
				if i == 1 {
					if err := marker.Set(); err != nil {
						t.Fatal(err)
					}
				}
				start := processorTime(t)
				s, err := Open(dir, o)
				d := processorTime(t) - start
				if err != nil {
					t.Fatal(err)
				}
				if shortest[i] == 0 || d < shortest[i] {
					shortest[i] = d
				}
				r := s.Snapshot().Recovery
				scannedTooMuch := i == 0 && r.FilesScanned > recovery.CleanVerifyFiles
				if r.Queues != queues || r.Files < 50 || scannedTooMuch {
					t.Errorf("%d queues, %d of %d files read (%s)", r.Queues, r.FilesScanned, r.Files, r.Reason)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
		}
		took[queues] = shortest
	}
	for i, way := range []string{"closed", "killed"} {
		ratio := float64(took[many][i]) / float64(took[few][i])
		t.Logf("%s: %d queues take %.1f times as long as %d", way, many, ratio, few)
		if ratio > most {
			t.Errorf("%s: %d queues take %v, %d take %v: %.0f times as long",
				way, many, took[many][i], few, took[few][i], ratio)
		}
	}
	t.Logf("%d queues: %v, %d queues: %v (closed, killed)", few, took[few], many, took[many])
}

// checkpointAll waits until the checkpoint on disk shows that recovery has nothing to repeat.
func checkpointAll(t *testing.T, s *Store) {
	t.Helper()
	dispatched(t, s)
	if err := errors.Join(logOf(s).Flush(), partsOf(s).QueueFlusher.SyncAll()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a checkpoint that covers the whole log", func() bool {
		p := checkpointNow(t, s).Positions
		return min(p.LogDurable, p.QueuesDurable, p.Indexed, p.DelaysSaved) == logOf(s).Appended()
	})
}

// The keys are followed by an idle queue, a waiting delayed message and many other records.
func TestOpen_AfterAKillOmitsTheRecordsAfterOldKeys(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, keys := range map[string]int{
		"one key":                         1,
		"the last item spans two sectors": 3,
		"the index file is full":          9,
	} {
		t.Run(name, func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 100, IndexItems: 10})
			s := openStore(t, scratch(t), o)
			for i := range keys {
				put(t, s, keyedMessage("idle", "", fmt.Sprint("key-", i), "old"))
			}
			late := newMessage("t", 0, "late")
			late.Properties, _ = late.Properties.Set(message.PropertyDelay, "18")
			put(t, s, late)
			for logOf(s).Appended() < 10*fileBytes {
				put(t, s, unwaited("t", 0, text("x", 700)))
			}
			checkpointAll(t, s)
			s = openStore(t, kill(t, s), o)
			if r := s.Snapshot().Recovery; r.BytesScanned > fileBytes {
				t.Errorf("%d of %d bytes were verified (%s)", r.BytesScanned, r.EndOffset, r.Reason)
			}
			checkDerived(t, s)
		})
	}
}

// largeFile returns a closed store with 30 MiB in one log file, and its first and last record.
func largeFile(t *testing.T) (dir string, o Options, first, last PutResult) {
	t.Helper()
	dir, o = scratch(t), small(Options{CommitLogFileBytes: 32 << 20, Populate: PopulateNone})
	s := openUnaudited(t, dir, o, "the caller may corrupt it")
	m := unwaited("t", 0, text("x", 100_000))
	first = put(t, s, m)
	for logOf(s).Appended() < 30<<20 {
		last = put(t, s, m)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir, o, first, last
}

// Corruption at the end of a large file is found by Open, and elsewhere by the read that meets it.
func TestOpen_VerifiesOnlyTheEndOfALargeFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	dir, o, old, last := largeFile(t)
	flip := func(b []byte) { b[1000] ^= 1 }
	patch(t, dir, o.CommitLogFileBytes, old.PhysicalOffset, flip)
	var corrupt *CorruptionError
	for _, killed := range []bool{false, true} {
		if killed {
			if err := storedir.Layout(dir).AbortMarker().Set(); err != nil {
				t.Fatal(err)
			}
		}
		s := openUnaudited(t, dir, o, "its log is corrupt")
		if _, err := s.At(old.PhysicalOffset); !errors.As(err, &corrupt) {
			t.Errorf("killed %v: reading the corrupt record returned %v", killed, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	patch(t, dir, o.CommitLogFileBytes, last.PhysicalOffset, flip)
	if _, err := Open(dir, o); !errors.As(err, &corrupt) {
		t.Errorf("with a corrupt last record, Open returned %v", err)
	}
}

func TestOpen_AfterAKillCompletesTheKeysOfAnOldRecord(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 100, IndexItems: 3})
	s := openStore(t, scratch(t), o)
	put(t, s, keyedMessage("t", "", "a b c", "its keys take two files"))
	for logOf(s).Appended() < 3*fileBytes {
		put(t, s, unwaited("t", 0, text("x", 700)))
	}
	checkpointAll(t, s)
	dir := storedir.Layout(kill(t, s))
	if err := os.Remove(filepath.Join(dir.IndexDir(), names(t, dir.IndexDir())[1])); err != nil {
		t.Fatal(err)
	}
	checkDerived(t, openStore(t, string(dir), o))
}

func TestOpen_AfterAPowerCutOmitsTheRecordsAfterAnOldKey(t *testing.T) {
	if !*long {
		t.Skip("needs -long")
	}
	disk := newSeam(t)
	dir := scratch(t)
	o := Options{CommitLogFileBytes: 4 << 20}
	s := openUnaudited(t, dir, disk.options(o), "only its copy matters")
	put(t, s, keyedMessage("t", "", "key", "old"))
	m := unwaited("t", 0, text("x", 100_000))
	for logOf(s).Appended() < 130<<20 {
		put(t, s, m)
	}
	checkpointAll(t, s)
	after := filepath.Join(scratch(t), "after")
	if err := disk.CrashClone(dir, after, nil); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, after, small(o))
	if r := s.Snapshot().Recovery; r.BytesScanned > o.CommitLogFileBytes {
		t.Errorf("%d of %d bytes were verified (%s)", r.BytesScanned, r.EndOffset, r.Reason)
	}
	checkDerived(t, s)
}
