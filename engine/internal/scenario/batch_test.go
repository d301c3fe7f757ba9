package scenario

import (
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A steppedLog is the first commit log file of a store, and the mapper that creates it. It splits
// each write call at the page boundaries, which is where a kill can end it.
type steppedLog struct {
	mmap.Region
	beforePage atomic.Pointer[func() error] // an error fails the write
	onSync     atomic.Pointer[func(off, n int64)]
}

func (l *steppedLog) Sync(off, n int64) error {
	if observe := l.onSync.Load(); observe != nil {
		(*observe)(off, n)
	}
	return l.Region.Sync(off, n)
}

func (l *steppedLog) SyncData(int64, int64) error { return l.Sync(0, int64(len(l.Bytes()))) }

func (l *steppedLog) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	if err != nil || !strings.Contains(f.Name(), "commitlog/") || l.Region != nil {
		return region, err
	}
	l.Region = region
	return l, nil
}

func (l *steppedLog) WriteAt(p []byte, off int64) (written int, err error) {
	page := os.Getpagesize()
	for written < len(p) {
		if before := l.beforePage.Load(); before != nil {
			if err := (*before)(); err != nil {
				return written, err
			}
		}
		at := int(off) + written
		n, err := l.Region.WriteAt(p[written:min(written+page-at%page, len(p))], int64(at))
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// protect sets the protection of the mapping after its first page.
func (l *steppedLog) protect(t *testing.T, protection int) {
	t.Helper()
	if err := unix.Mprotect(l.Bytes()[os.Getpagesize():], protection); err != nil {
		t.Fatal(err)
	}
}

// A batchScene is a store with one flushed message, and a batch that will end in the second page of
// its log. All records have the same size, so a later put ends where a record of the batch began.
type batchScene struct {
	options Options
	log     *steppedLog
	store   *Store
	batch   []message.Message
}

func newBatchScene(t *testing.T, o Options) *batchScene {
	o.Populate, o.Advise = PopulateNone, AdviseNormal
	o.FlushInterval, o.CommitInterval = time.Hour, time.Hour
	o.CommitLogFileBytes = 4 * int64(os.Getpagesize())
	m := newMessage("t", 0, text("m", os.Getpagesize()/8))
	c := &batchScene{options: small(o), log: new(steppedLog), batch: slices.Repeat([]message.Message{*m}, 10)}
	o = c.options
	o = withMapper(o, c.log)
	c.store = openStore(t, scratch(t), o)
	put(t, c.store, m)
	if err := c.store.Flush(); err != nil {
		t.Fatal(err)
	}
	return c
}

// reopen opens a killed store, and returns it with the number of its messages.
func (c *batchScene) reopen(t *testing.T, dir string) (*Store, int) {
	t.Helper()
	report, err := audit.Verify(t.Context(), dir, audit.Options{})
	if err != nil || !report.Clean() && report.Severity != audit.Recoverable {
		t.Errorf("verify: %v, %+v", err, report)
	}
	s := openStore(t, dir, c.options)
	return s, len(scan(t, s))
}

// checkNothingReturns puts one message into s, and checks that recovery finds no other new one.
func (c *batchScene) checkNothingReturns(t *testing.T, s *Store) {
	t.Helper()
	want := len(scan(t, s)) + 1
	put(t, s, &c.batch[0])
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	if _, got := c.reopen(t, kill(t, s)); got != want {
		t.Errorf("%d messages after one more put and a kill, want %d", got, want)
	}
}

// The directory is copied before each page of each write call. An append through the mapping stops
// at a read-only page, and is copied before the write calls that follow the fault.
func TestPutBatch_IsAllOrNoneAfterAKill(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, o := range map[string]Options{
		"mapping":      {},
		"buffers":      {SyncPath: SyncPwrite},
		"group commit": {Flush: FlushSync},
	} {
		t.Run(name, func(t *testing.T) {
			c := newBatchScene(t, o)
			var killed []string
			c.log.beforePage.Store(new(func() error {
				killed = append(killed, kill(t, c.store))
				return nil
			}))
			c.log.protect(t, unix.PROT_READ)
			if _, err := c.store.PutBatch(c.batch); (err != nil) != (name == "mapping") {
				t.Fatalf("put batch: %v", err)
			}
			if err := c.store.Flush(); err != nil || len(killed) == 0 {
				t.Fatalf("flush: %v, after %d kills", err, len(killed))
			}
			c.log.beforePage.Store(nil)
			for i, dir := range killed {
				s, messages := c.reopen(t, dir)
				if left := messages - 1; left != 0 && left != len(c.batch) {
					t.Errorf("kill %d left %d of %d messages", i, left, len(c.batch))
				}
				c.checkNothingReturns(t, s)
			}
		})
	}
}

func TestPutBatch_LeavesNothingAfterAFailure(t *testing.T) {
	for name, writeErr := range map[string]error{"memory fault": nil, "write calls fail too": unix.ENOSPC} {
		t.Run(name, func(t *testing.T) {
			c := newBatchScene(t, Options{})
			c.log.beforePage.Store(new(func() error { return writeErr }))
			c.log.protect(t, unix.PROT_READ)
			if results, err := c.store.PutBatch(c.batch); err == nil || results != nil {
				t.Fatalf("put batch: %v, %v", results, err)
			}
			c.log.beforePage.Store(nil)
			c.log.protect(t, unix.PROT_READ|unix.PROT_WRITE)
			c.checkNothingReturns(t, c.store)
		})
	}
}

// RocketMQ never erases what follows the end of the log.
func TestClose_ErasesAFailedBatch(t *testing.T) {
	c := newBatchScene(t, Options{})
	c.log.protect(t, unix.PROT_READ)
	if _, err := c.store.PutBatch(c.batch); err == nil {
		t.Fatal("the append did not fault")
	}
	if err := c.store.Close(); err != nil {
		t.Fatal(err)
	}
	report, err := audit.Verify(t.Context(), dirOf(c.store), audit.Options{})
	if err != nil || !report.Clean() || report.CommitLog.Records != 1 {
		t.Errorf("verify: %v, %+v, want a clean store with one record", err, report)
	}
}

// The kernel writes a failed batch to disk. A power cut after the next call must not bring it back.
func TestPutBatch_IsErasedDurablyAfterAFailure(t *testing.T) {
	for _, next := range []string{"put", "close"} {
		t.Run(next, func(t *testing.T) {
			c := newBatchScene(t, Options{})
			c.log.protect(t, unix.PROT_READ)
			if _, err := c.store.PutBatch(c.batch); err == nil {
				t.Fatal("the append did not fault")
			}
			c.log.protect(t, unix.PROT_READ|unix.PROT_WRITE)
			disk := slices.Clone(c.log.Bytes())
			c.log.onSync.Store(new(func(off, n int64) { copy(disk[off:off+n], c.log.Bytes()[off:]) }))
			end := logOf(c.store).Appended()
			if next == "put" {
				end = put(t, c.store, &c.batch[0]).End()
			} else {
				noErrors(t, c.store.Close())
			}
			if slices.Max(disk[end:]) != 0 {
				t.Error("the disk still holds records of the batch")
			}
		})
	}
}
