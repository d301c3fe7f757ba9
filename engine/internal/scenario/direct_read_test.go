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
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// directOptions make every record old. The block cache then has its smallest size, 4 MiB.
func directOptions(o Options) Options {
	o.CommitLogFileBytes, o.ColdAfterBytes = 1<<20, 1
	return ignoringDiskUsage(o)
}

// putMiB puts about the given number of MiB in messages of 100 to 3,000 bytes, and a few that
// cover many pages.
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

// openUncachedHeap opens a store whose consumers use the block cache, and whose log is visible to the
// race detector.
func openUncachedHeap(t *testing.T, o Options) *Store {
	t.Helper()
	disk := newSeam(t)
	return openStore(t, scratch(t), withMapper(disk.options(directOptions(o)), mmaptest.Uncached(disk)))
}

// consume reads the messages want, which are consecutive in queue 0 of the topic "t", and compares
// their bodies. Each Get asks for at most limit.
func consume(s *Store, want []stored, limit int) error {
	var r GetResult
	defer r.Release()
	for len(want) > 0 {
		if err := s.Get(&r, "t", 0, want[0].queueOffset, min(limit, len(want)), nil); err != nil {
			return err
		}
		if len(r.Messages) == 0 || !sameBodies(r.Messages, want) {
			return fmt.Errorf("the %d messages at %d differ from what was put", len(r.Messages), want[0].queueOffset)
		}
		want = want[len(r.Messages):]
	}
	return nil
}

// sameBodies reports whether want starts with the bodies of messages.
func sameBodies(messages []StoredMessage, want []stored) bool {
	same := func(m StoredMessage, r stored) bool { return string(m.Body) == r.body }
	return slices.EqualFunc(messages, want[:len(messages)], same)
}

// The log is larger than the block cache, so blocks are replaced while other readers use theirs. The
// consumers read up to the page that a writer is filling.
func TestDirectRead_ConcurrentConsumersAndLookupsReturnWhatWasPut(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openUncachedHeap(t, Options{})
	all := putMiB(t, s, 6)
	dispatched(t, s)
	var readers sync.WaitGroup
	defer readers.Wait()
	for consumer := range 3 {
		readers.Go(func() {
			start := consumer * len(all) / 3
			if err := errors.Join(consume(s, all[start:], 32), consume(s, all[:start], 32)); err != nil {
				t.Error(err)
			}
		})
	}
	readers.Go(func() {
		for range all {
			want := all[rand.IntN(len(all))]
			v, err := s.At(want.offset)
			if err != nil || string(v.Body) != want.body {
				t.Errorf("the record at %d differs from what was put (error %v)", want.offset, err)
				return
			}
			v.Release()
		}
	})
	putMiB(t, s, 1)
	readers.Wait()
	if n := s.Snapshot().CommitLog.DirectBlockBytes; n < 5<<20 {
		t.Errorf("only %d bytes were read through the block cache", n)
	}
}

// A Get reads its scattered records with one call, whether they share pages or lie far apart. If that
// call fails, it reads them through the page cache.
func TestDirectRead_GetReadsItsRecordsTogether(t *testing.T) {
	skipIfShort(t)
	for _, refuse := range []error{nil, syscall.EMFILE} {
		cache := newPageCache()
		cache.directErr = refuse
		s := openStore(t, scratch(t), directOptions(cache.neverCached(Options{IndexSlots: 10, IndexItems: 100})))
		stopService(s, "page-cache") // its calls would be counted too
		var bodies []string
		for i, size := range []int{10, 3000, 3000, 20_000, 10, 10, 5000, 100} {
			bodies = append(bodies, text(body(i), size))
			put(t, s, newMessage("t", 0, bodies[i]))
			put(t, s, newMessage("other", 0, text("gap", []int{10, 5000, 70_000}[i%3])))
		}
		put(t, s, newMessage("other", 0, text("end", 9000)))
		dispatched(t, s)
		var r GetResult
		cache.evict(0)
		cost := cache.costOf(func() { noErrors(t, s.Get(&r, "t", 0, 0, 32, nil)) })
		defer r.Release()
		hasBody := func(m StoredMessage, want string) bool { return string(m.Body) == want }
		if !slices.EqualFunc(r.Messages, bodies, hasBody) {
			t.Errorf("error %v: the %d messages differ from the %d that were put", refuse, len(r.Messages), len(bodies))
		}
		if cost.gathers != 1 || (cost.waits > 0) != (refuse != nil) {
			t.Errorf("error %v: the Get cost %+v", refuse, cost)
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
			s := openUncachedHeap(t, Options{
				Destroy:            mode,
				MaxLogBytes:        8 << 20,
				DeleteFileInterval: time.Millisecond,
				FlushInterval:      time.Millisecond,
			})
			all := putMiB(t, s, 6)
			dispatched(t, s)
			first, _ := get(t, s, "t", 0, 0, 1, nil)
			var held []*GetResult
			for next := first.Next; all[next].offset < 5<<20; next = held[len(held)-1].Next {
				held = append(held, new(GetResult))
				noErrors(t, s.Get(held[len(held)-1], "t", 0, next, 32, nil))
			}
			var later []stored
			for logOf(s).MinOffset() <= all[len(all)/2].offset {
				later = putMiB(t, s, 1)
			}
			if _, err := s.At(all[0].offset); !errors.Is(err, ErrNotFound) {
				t.Errorf("a deleted record whose block is cached: got %v, want ErrNotFound", err)
			}
			if err := consume(s, all[1:2], 1); missedBy(err) == 0 {
				t.Errorf("a deleted message whose block is cached: got %v, want a MissedError", err)
			}
			if got := read(t, s, later[0].offset); got.body != later[0].body {
				t.Errorf("the record at %d differs from what was put", later[0].offset)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			want := all[first.Next:]
			for _, r := range held {
				if !sameBodies(r.Messages, want) {
					t.Fatalf("the held messages at %d have changed", want[0].queueOffset)
				}
				want = want[len(r.Messages):]
				r.Release()
			}
		})
	}
}

// With real files, a backlog that does not fit stays cached for as long as the kernel has room, and is
// read from there. Once the kernel has evicted it, a consumer does not bring it back.
func TestDirectRead_ReadsOnlyWhatIsNotCached(t *testing.T) {
	skipIfShort(t)
	skipWithoutDirectIO(t, t.TempDir())
	o := small(Options{CommitLogFileBytes: 4 << 20, ColdAfterBytes: 1 << 20, Populate: PopulateNone})
	s := openStore(t, t.TempDir(), o)
	const end = 12 << 20 // of the full files; the last file keeps the kernel's read-ahead for the writer
	all := slices.DeleteFunc(putMiB(t, s, 13), func(r stored) bool { return r.offset >= end })
	dispatched(t, s)
	readAll := func() (directBytes int64) {
		before := s.Snapshot().CommitLog.DirectBlockBytes
		noErrors(t, consume(s, all, 1))
		return s.Snapshot().CommitLog.DirectBlockBytes - before
	}
	eventually(t, "old data is marked as cold", func() bool { return s.Snapshot().SystemCalls["madvise cold"] != "" })
	// The kernel may evict pages by itself.
	if n := readAll(); n > 0 && cachedLogBytes(t, s, end) == end {
		t.Errorf("%d bytes of a cached log were read from the disk", n)
	}
	noErrors(t, logOf(s).Evict())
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

// skipWithoutDirectIO skips the test if the file system of dir has no direct I/O, or cannot drop
// pages, as tmpfs cannot. It uses no store, so that a fault of the store cannot cause a skip.
func skipWithoutDirectIO(t *testing.T, dir string) {
	t.Helper()
	const size = 64 << 10
	path := filepath.Join(dir, "probe")
	noErrors(t, os.WriteFile(path, make([]byte, size), 0o600))
	f, direct, err := fsutil.OpenUncached(path)
	noErrors(t, err)
	defer f.Close()
	if !direct {
		t.Skipf("the file system of %s has no direct I/O", dir)
	}
	noErrors(t, f.Sync(), fsutil.Evict(f, 0, 0))
	region, err := mmap.OS.Map(f, size, mmap.ReadOnly)
	noErrors(t, err)
	defer region.Unmap()
	if mmaptest.CachedPages(t, region.Resident, size) > 0 {
		t.Skipf("the file system of %s cannot drop pages", dir)
	}
}

// Consumers of all queues, with or without a filter, share one pass over the log. Once their records
// are cached, they get more than the limit for cold reads.
func TestDirectRead_ConsumersShareOnePass(t *testing.T) {
	skipIfShort(t)
	const queues = 8
	for _, filter := range []Filter{nil, bitFilter{}} {
		cache := newPageCache()
		s := openStore(t, scratch(t), directOptions(cache.neverCached(Options{IndexSlots: 10, IndexItems: 100})))
		stopService(s, "page-cache") // its calls would be counted too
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
		cost := cache.costOf(func() {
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
					if next[q] > 0 { // the first Get does not use the block cache
						largest = max(largest, len(r.Messages))
					}
					next[q], more = r.Next, more || r.Next < r.Max
				}
			}
		})
		r.Release()
		// A consumer's first Get and its records in the last page are read through the page cache.
		logBytes := logOf(s).Appended()
		if cost.directBytes > logBytes*5/4 || cost.populates > 2*queues || largest <= rocketMQReads.ColdMessages {
			t.Errorf("a log of %d bytes cost %+v, with at most %d messages at once", logBytes, cost, largest)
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
