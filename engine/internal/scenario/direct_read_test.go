package scenario

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// directOptions make every record old. The block cache then has its smallest size, 4 MiB.
func directOptions(o Options) Options {
	o.CommitLogFileBytes, o.ColdAfterBytes = 1<<20, 1
	return ignoringDiskUsage(o)
}

// putMiB puts about the given number of MiB in messages of 100 to 3,000 bytes, and a few that are
// longer than the pooled buffers for small reads.
func putMiB(t *testing.T, s *Store, mib int64) (all []stored) {
	t.Helper()
	for i, end := 0, logOf(s).Appended()+mib<<20; logOf(s).Appended() < end; i++ {
		size := 100 + i*37%2900
		if i%500 == 499 {
			size = 40_000
		}
		m := newMessage("t", 0, text(fmt.Sprint(logOf(s).Appended()), size))
		all = append(all, asStored(m, put(t, s, m)))
	}
	return all
}

// The log is larger than the block cache, so blocks are replaced while other readers use theirs.
func TestDirectRead_ConcurrentScansAndLookupsReturnWhatWasPut(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openStore(t, scratch(t), newSeam(t).options(directOptions(Options{})))
	all := putMiB(t, s, 6)
	var readers sync.WaitGroup
	for reader := range 4 {
		readers.Go(func() {
			for i := range all {
				want := all[(i+reader*len(all)/3)%len(all)]
				if reader == 3 {
					want = all[rand.IntN(len(all))]
				}
				v, err := s.At(want.offset)
				if err != nil || string(v.Body) != want.body {
					t.Errorf("the record at %d differs from what was put (error %v)", want.offset, err)
					return
				}
				v.Release()
			}
		})
	}
	readers.Wait()
}

func TestDirectRead_DoesNotReadAsMuchAsACorruptSizeSays(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	dir := scratch(t)
	s := openStore(t, dir, small(directOptions(withMapper(Options{}, new(reading)))))
	putMiB(t, s, 3)
	f, err := os.OpenFile(filepath.Join(dir, "commitlog", "00000000000000000000"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	setSecondByte := func(b byte) {
		if _, err := f.WriteAt([]byte{b}, 1); err != nil {
			t.Fatal(err)
		}
	}
	setSecondByte(8) // adds 512 KiB to the size
	defer setSecondByte(0)
	if _, err := s.At(0); err == nil {
		t.Error("the corrupt record was returned")
	}
	if n := s.Snapshot().CommitLog.DirectSmallBytes; n == 0 || n > 16<<10 {
		t.Errorf("got %d bytes in direct reads, want a few pages", n)
	}
}

// A scan reads each block once, and a single lookup reads only a few pages.
func TestDirectRead_ReadsBlocksOnlyForScans(t *testing.T) {
	skipIfShort(t)
	s := openStore(t, scratch(t), small(directOptions(withMapper(Options{}, new(reading)))))
	all := putMiB(t, s, 3)
	read(t, s, all[len(all)/2].offset)
	if log := s.Snapshot().CommitLog; log.DirectBlockBytes > 0 || log.DirectSmallBytes > 16<<10 {
		t.Errorf("one lookup read %d bytes in blocks and %d in small reads", log.DirectBlockBytes, log.DirectSmallBytes)
	}
	// A block is loaded only if it is read often enough, which a stalled test might not achieve.
	for range 2 {
		for _, r := range all {
			read(t, s, r.offset)
		}
	}
	if log := s.Snapshot().CommitLog; log.DirectBlockBytes != log.AppendedOffset&^(blockcache.BlockBytes-1) {
		t.Errorf("two scans of %d bytes read %d bytes in blocks, want each whole block once",
			log.AppendedOffset, log.DirectBlockBytes)
	}
}

// A Get reads its old records with one call, whether they share pages or lie far apart. If that call
// fails, it reads them one by one.
func TestDirectRead_GetReadsItsRecordsTogether(t *testing.T) {
	skipIfShort(t)
	for _, refuse := range []error{nil, syscall.EMFILE} {
		counted := &reading{refuse: refuse}
		s := openStore(t, scratch(t), directOptions(withMapper(Options{IndexSlots: 10, IndexItems: 100}, counted)))
		var bodies []string
		for i, size := range []int{10, 3000, 3000, 20_000, 10, 10, 5000, 100} {
			bodies = append(bodies, text(body(i), size))
			put(t, s, newMessage("t", 0, bodies[i]))
			put(t, s, newMessage("other", 0, text("gap", []int{10, 5000, 60_000}[i%3])))
		}
		put(t, s, newMessage("other", 0, text("end", 9000)))
		dispatched(t, s)
		var r GetResult
		if err := s.Get(&r, "t", 0, 0, 32, nil); err != nil {
			t.Fatal(err)
		}
		defer r.Release()
		hasBody := func(m StoredMessage, want string) bool { return string(m.Body) == want }
		if !slices.EqualFunc(r.Messages, bodies, hasBody) {
			t.Errorf("error %v: the %d messages differ from the %d that were put", refuse, len(r.Messages), len(bodies))
		}
		gathers, single := counted.gathers.Load(), counted.direct.Load()
		asExpected := gathers == 1 && single == 0
		if refuse != nil {
			asExpected = single > 0
		}
		if !asExpected {
			t.Errorf("error %v: %d gathered and %d single reads", refuse, gathers, single)
		}
	}
}

// A reader that holds more than the block cache does not stop other readers, and its messages stay
// intact when their file is deleted and when the store is closed.
func TestDirectRead_HeldMessagesOutliveTheirFileAndTheStore(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, mode := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		t.Run(string(mode), func(t *testing.T) {
			o := directOptions(Options{
				Destroy:            mode,
				MaxLogBytes:        8 << 20,
				DeleteFileInterval: time.Millisecond,
				FlushInterval:      time.Millisecond,
			})
			s := openStore(t, scratch(t), newSeam(t).options(o))
			all := putMiB(t, s, 6)
			held := make([]View, len(all))
			for i := range all {
				var err error
				held[i], err = s.At(all[i].offset)
				if err != nil {
					t.Fatal(err)
				}
			}
			var later []stored
			for logOf(s).MinOffset() <= all[len(all)/2].offset {
				later = putMiB(t, s, 1)
			}
			if _, err := s.At(all[0].offset); !errors.Is(err, ErrNotFound) {
				t.Errorf("a deleted record whose block is cached: got %v, want ErrNotFound", err)
			}
			if got := read(t, s, later[0].offset); got.body != later[0].body {
				t.Errorf("the record at %d differs from what was put", later[0].offset)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			for i := range held {
				if string(held[i].Body) != all[i].body || held[i].Revoked() {
					t.Fatalf("the held record at %d has changed", all[i].offset)
				}
				held[i].Release()
			}
		})
	}
}

// With real files, old records stay cached for as long as the kernel has room, and are read from
// there. Once it has evicted them, reading them does not bring them back.
func TestDirectRead_ReadsOnlyWhatIsNotCached(t *testing.T) {
	skipIfShort(t)
	skipWithoutDirectIO(t, t.TempDir())
	o := small(Options{CommitLogFileBytes: 4 << 20, ColdAfterBytes: 2 << 20, Populate: PopulateNone})
	s := openStore(t, t.TempDir(), o)
	all := putMiB(t, s, 13)
	dispatched(t, s)
	noErrors(t, s.Flush())
	readAll := func() (directBytes int64) {
		var r GetResult
		defer r.Release()
		for i, want := range all {
			noErrors(t, s.Get(&r, "t", 0, int64(i), 1, nil))
			if got := read(t, s, want.offset); got != want || string(r.Messages[0].Body) != want.body {
				t.Fatalf("the record at %d differs from what was put", want.offset)
			}
		}
		log := s.Snapshot().CommitLog
		return log.DirectBlockBytes + log.DirectSmallBytes
	}
	eventually(t, "old data is marked as cold", func() bool { return s.Snapshot().SystemCalls["madvise cold"] != "" })
	evicted := func(r stored) bool { // if memory is really short
		end := r.offset + int64(r.size)
		for page := r.offset &^ 4095; page < end; page += 4096 {
			if !logOf(s).Cached(page) {
				return true
			}
		}
		return false
	}
	if n := readAll(); n > 0 && !slices.ContainsFunc(all, evicted) {
		t.Errorf("%d bytes of a cached log were read from the disk", n)
	}
	noErrors(t, logOf(s).Evict())
	// Count only the full files. The last page of the log is read through the mapping, and its file
	// keeps the kernel's read-ahead for the writer.
	end := logOf(s).Appended() / o.CommitLogFileBytes * o.CommitLogFileBytes
	before := cachedLogBytes(t, s, end)
	if n, after := readAll(), cachedLogBytes(t, s, end); n == 0 || after > before+1<<20 {
		t.Errorf("after eviction, %d bytes were read directly, and the cached bytes grew from %d to %d", n, before, after)
	}
}

// A kernel before Linux 5.4 rejects MADV_COLD.
func TestPageCache_WorksWithoutAdvice(t *testing.T) {
	skipIfShort(t)
	var log warnings
	faults := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	faults.Fail(syscall.EINVAL, math.MaxInt, mmaptest.OpAdvise)
	s := openStore(t, scratch(t), small(directOptions(withMapper(Options{Logger: log.logger()}, faults))))
	all := putMiB(t, s, 3)
	noErrors(t, s.Flush())
	eventually(t, "the advice has failed", func() bool { return log.count("madvise cold") == 1 })
	if got := read(t, s, all[0].offset); got != all[0] {
		t.Error("the first record differs from what was put")
	}
}

// The queue entry gives the size, so even a delayed message or a search by time needs one request.
func TestDirectRead_OfAQueuedRecordIsOneRequest(t *testing.T) {
	counted := new(reading)
	s := openStore(t, scratch(t), small(directOptions(withMapper(Options{}, counted))))
	p := put(t, s, newMessage("t", 0, text("long", 30_000)))
	put(t, s, newMessage("other", 0, text("end", 9000)))
	dispatched(t, s)
	if _, err := s.OffsetByTime("t", 0, p.StoreTimestamp, Lower); err != nil || counted.direct.Load() != 1 {
		t.Errorf("got %d direct reads and the error %v, want one read", counted.direct.Load(), err)
	}
}

// skipWithoutDirectIO skips the test if the file system of dir cannot drop pages, as tmpfs cannot,
// or has no direct I/O.
func skipWithoutDirectIO(t *testing.T, dir string) {
	t.Helper()
	s := openStore(t, filepath.Join(dir, "probe"), small(directOptions(Options{})))
	first := putMiB(t, s, 2)[0]
	var err error
	for range 50 { // on Btrfs, one eviction often leaves pages
		err = logOf(s).Evict()
		read(t, s, first.offset)
		if err == nil && s.Snapshot().CommitLog.DirectSmallBytes > 0 {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Skipf("the file system of %s cannot drop pages or has no direct I/O (error %v)", dir, err)
}

// Consumers of all queues, with or without a filter, share one pass over the log. Once their records
// are cached, they get more than the limit for cold reads.
func TestDirectRead_ConsumersShareOnePass(t *testing.T) {
	skipIfShort(t)
	const queues = 8
	for _, filter := range []Filter{nil, bitFilter{}} {
		counted := new(reading)
		s := openStore(t, scratch(t), directOptions(withMapper(Options{IndexSlots: 10, IndexItems: 100}, counted)))
		var bodies [queues][]string
		for random := rand.New(rand.NewPCG(1, 2)); logOf(s).Appended() < 6<<20; {
			q := random.IntN(queues)
			bodies[q] = append(bodies[q], text(fmt.Sprint(logOf(s).Appended()), 100+random.IntN(6000)))
			put(t, s, newMessage("t", int32(q), bodies[q][len(bodies[q])-1]))
		}
		dispatched(t, s)
		var r GetResult
		var next [queues]int64
		largest := 0
		for more := true; more; {
			more = false
			for q := range queues {
				if err := s.Get(&r, "t", int32(q), next[q], 32, filter); err != nil {
					t.Fatal(err)
				}
				hasBody := func(m StoredMessage, want string) bool { return string(m.Body) == want }
				if !slices.EqualFunc(r.Messages, bodies[q][next[q]:r.Next], hasBody) {
					t.Fatalf("queue %d: the messages [%d, %d) differ from those that were put", q, next[q], r.Next)
				}
				next[q], more, largest = r.Next, more || r.Next < r.Max, max(largest, len(r.Messages))
			}
		}
		r.Release()
		log := s.Snapshot().CommitLog
		read := log.DirectBlockBytes + log.DirectSmallBytes
		if read > log.AppendedOffset*5/4 || counted.direct.Load() > 8 || largest <= rocketMQReads.ColdMessages {
			t.Errorf("read %d bytes of a log of %d, with %d single reads and at most %d messages at once",
				read, log.AppendedOffset, counted.direct.Load(), largest)
		}
	}
}

// cachedLogBytes returns how much is cached of the log files that start before the log offset end.
func cachedLogBytes(t *testing.T, s *Store, end int64) (n int64) {
	t.Helper()
	size := s.Options().CommitLogFileBytes
	for base := logOf(s).MinOffset(); base < end; base += size {
		f, err := os.Open(filepath.Join(dirOf(s), "commitlog", segment.FileName(base)))
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		region, err := mmap.OS.Map(f, size, mmap.ReadOnly)
		if err != nil {
			t.Fatal(err)
		}
		defer region.Unmap()
		n += mmaptest.CachedPages(t, region.Resident, size) * int64(os.Getpagesize())
	}
	return n
}
