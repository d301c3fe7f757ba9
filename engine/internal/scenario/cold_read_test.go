package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

var coldReads = []ColdRead{ColdFault, ColdDirect}

// A cold read returns the record unchanged, whether it is shorter or longer than the initial read,
// at the start or end of a file, and cached or not.
func TestColdRead_ReturnsWhatWasPut(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, how := range coldReads {
		t.Run(string(how), func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: 64 << 10, ColdRead: how, ColdAfterBytes: 1})
			s := openStore(t, t.TempDir(), o)
			var all []stored
			for i := range 60 {
				m := newMessage("t", 0, text(body(i), i*i*7)) // 0 to 24 KiB
				all = append(all, asStored(m, put(t, s, m)))
			}
			for _, evicted := range []bool{false, true} {
				if evicted {
					if err := logOf(s).Evict(); errors.Is(err, errors.ErrUnsupported) {
						break
					} else if err != nil {
						t.Fatal(err)
					}
				}
				for _, want := range all {
					if got := read(t, s, want.offset); got != want {
						t.Fatalf("record at %d differs from what was put (evicted: %v)", want.offset, evicted)
					}
				}
			}
			for _, offset := range []int64{all[3].offset + 8, all[59].offset - 1} {
				if _, err := s.At(offset); !errors.Is(err, ErrNotFound) {
					t.Errorf("between records, at %d: got %v, want ErrNotFound", offset, err)
				}
			}
		})
	}
}

// If the disk cannot supply a page, only that cold read fails (e2b-dev/infra PR 3385). The test
// truncates the log file externally.
func TestColdRead_FailsOnATruncatedFile(t *testing.T) {
	t.Parallel()
	for _, how := range coldReads {
		t.Run(string(how), func(t *testing.T) {
			const size = 64 << 10
			o := small(Options{CommitLogFileBytes: size, ColdRead: how, ColdAfterBytes: 1})
			s := openUnaudited(t, scratch(t), o, "parts of its files cannot be read")
			var all []stored
			for i := range 40 {
				m := newMessage("t", 0, text(body(i), 6000)) // longer than a page
				all = append(all, asStored(m, put(t, s, m)))
			}
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(size))
			if err := os.Truncate(path, size/2); err != nil {
				t.Fatal(err)
			}
			lost := 0
			for _, r := range all {
				cut := r.offset/size == 1 && r.offset%size+int64(r.size) > size/2
				v, err := s.At(r.offset)
				if (err != nil) != cut {
					t.Errorf("record [%d, +%d) of file %d: %v", r.offset%size, r.size, r.offset/size, err)
				}
				if cut {
					lost++
				}
				v.Release()
			}
			if lost == 0 || lost == len(all) {
				t.Fatalf("%d of %d records were truncated, so the test proves nothing", lost, len(all))
			}
		})
	}
}

// In couchbase/moss#31 a page fault kept other goroutines off the CPU, so cold readers stalled the
// whole process. A system call lets the Go scheduler run other goroutines instead. The store waits in
// one for a record that is not cached, or in two if the record is longer than expected.
func TestColdRead_WaitsForTheDiskInASystemCall(t *testing.T) {
	t.Parallel()
	for _, how := range coldReads {
		for name, c := range map[string]struct {
			bodyBytes int
			evicted   bool
			calls     int64
		}{"cached": {9000, false, 0}, "short": {10, true, 1}, "long": {9000, true, 2}} {
			t.Run(string(how)+" "+name, func(t *testing.T) {
				o, cache := small(Options{ColdRead: how, Populate: PopulateNone}), newPageCache()
				s := openStore(t, scratch(t), withMapper(o, cache))
				p := put(t, s, newMessage("t", 0, text("body", c.bodyBytes)))
				dispatched(t, s) // a dispatcher that is behind also loads pages
				if c.evicted {
					cache.evict(0)
				}
				cost := cache.costOf(func() {
					v, err := s.At(p.PhysicalOffset)
					noErrors(t, err)
					defer v.Release()
					cache.use(&v.Record)
				})
				if how == ColdFault {
					c.calls = 0
				}
				if cost.populates != c.calls || cost.gathers > 0 || (cost.faults > 0) != (c.evicted && how == ColdFault) {
					t.Errorf("got %+v, want %d calls, and page faults only with ColdFault", cost, c.calls)
				}
			})
		}
	}
}

// Without direct I/O and MADV_POPULATE_READ, cold records are still readable. The store logs one
// warning for each and reports the failure in its snapshot.
func TestColdRead_WorksWithoutItsSystemCalls(t *testing.T) {
	t.Parallel()
	var log warnings
	c := newPageCache()
	c.directErr, c.populateErr = errors.ErrUnsupported, errors.ErrUnsupported
	b := newBacklog(t, c, Options{ColdAfterBytes: backlogDoesNotFit, Logger: log.logger()}, shortLog)
	for _, read := range []func(){b.replay, b.lookUp} {
		b.evict(0)
		read()
	}
	for _, call := range []string{"direct read", "populate cold record"} {
		if n := log.count(call); n != 1 {
			t.Errorf("%d warnings with %s, want 1:\n%s", n, call, log.String())
		}
		if got := b.Snapshot().SystemCalls[call]; !strings.HasPrefix(got, "failed: ") {
			t.Errorf("the snapshot reports %q for %s", got, call)
		}
	}
}

// A direct read opens its file, which fails if the process has no descriptor left.
func TestColdRead_WorksWithoutDescriptors(t *testing.T) {
	t.Parallel()
	c := newPageCache()
	c.directErr = syscall.EMFILE
	b := newBacklog(t, c, Options{ColdAfterBytes: backlogDoesNotFit}, shortLog)
	for pass := range 2 {
		b.evict(0)
		if cost := b.costOf(b.replay); cost.gathers == 0 {
			t.Errorf("pass %d tried no direct read", pass+1)
		}
	}
}

// Cold reads that run concurrently with puts and syncs cause no data race and return correct bytes.
// The heap mapper makes the log's memory visible to the race detector.
func TestColdRead_IsSafeWithConcurrentWriters(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, how := range coldReads {
		for _, path := range syncPaths {
			t.Run(string(how)+" "+string(path), func(t *testing.T) {
				o := newSeam(t).options(Options{ColdRead: how, ColdAfterBytes: 1, SyncPath: path})
				s := openStore(t, scratch(t), o)
				last := new(atomic.Int64) // offset of a recently put record
				var writing, reading sync.WaitGroup
				stop := make(chan struct{})
				for w := range 2 {
					writing.Go(func() {
						for i := range 100 {
							p, err := s.Put(newMessage("t", int32(w), text(body(i), 60*i)))
							if err != nil {
								t.Errorf("put: %v", err)
								return
							}
							last.Store(p.PhysicalOffset)
						}
					})
					reading.Go(func() {
						for {
							select {
							case <-stop:
								return
							default:
							}
							v, err := s.At(last.Load())
							if err == nil {
								_, _, err = message.Check(v.Bytes(), message.CheckOptions{
									Position:       true,
									PhysicalOffset: v.PhysicalOffset,
								})
								if err != nil {
									t.Errorf("read: %v", err)
								}
								v.Release()
							} else if !errors.Is(err, ErrNotFound) {
								t.Errorf("read: %v", err)
							}
							runtime.Gosched()
						}
					})
				}
				writing.Wait()
				close(stop)
				reading.Wait()
			})
		}
	}
}
