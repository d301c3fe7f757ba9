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
	"commitlab/engine/mmap"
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

// A reading is a mapper that counts the calls made on its mappings. It can simulate a system that
// does not support Populate or direct reads, and reports no page as resident.
type reading struct {
	populates, direct, gathers atomic.Int64
	refuse                     error // returned by Populate, ReadDirect and Gather; immutable
	noDirect                   bool  // only ReadDirect is unsupported; immutable
}

type readingRegion struct {
	mmap.Region
	calls *reading
}

func (r *reading) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	return &readingRegion{region, r}, err
}

func (r *readingRegion) Populate(off, n int64, m mmap.PopulateMode) error {
	if m == mmap.PopulateRead {
		r.calls.populates.Add(1)
		if r.calls.refuse != nil {
			return r.calls.refuse
		}
	}
	return r.Region.Populate(off, n, m)
}

func (r *readingRegion) ReadDirect(_ string, p []byte, off int64) (int, error) {
	r.calls.direct.Add(1)
	if r.calls.refuse != nil {
		return 0, r.calls.refuse
	} else if r.calls.noDirect {
		return 0, errors.ErrUnsupported
	}
	return copy(p, r.Bytes()[off:]), nil
}

func (r *readingRegion) Gather(_ string, reads []mmap.Read) error {
	r.calls.gathers.Add(1)
	for _, read := range reads {
		for _, p := range read.Buffers {
			read.Off += int64(copy(p, r.Bytes()[read.Off:]))
		}
	}
	return r.calls.refuse
}

func (r *readingRegion) Resident(int64, int64) (bool, error) { return false, nil }

// In couchbase/moss#31 a page fault kept other goroutines off the CPU, so cold readers stalled the
// whole process. A system call lets the Go scheduler run other goroutines instead. The store makes
// one only for records that are cold according to ColdAfterBytes, or two if the record ends in
// another page.
func TestColdRead_AppliesOnlyToOldRecords(t *testing.T) {
	t.Parallel()
	for name, calls := range map[string]func(*reading) int64{
		"fault":              func(r *reading) int64 { return r.populates.Load() + r.direct.Load() },
		"direct":             func(r *reading) int64 { return r.direct.Load() },
		"direct unsupported": func(r *reading) int64 { return r.populates.Load() },
	} {
		t.Run(name, func(t *testing.T) {
			mode, _, noDirect := strings.Cut(name, " ")
			how, counted := ColdRead(mode), reading{noDirect: noDirect}
			o := small(withMapper(Options{ColdRead: how, ColdAfterBytes: 10_000}, &counted))
			o.Populate = PopulateNone // otherwise populating ahead of the writer would be counted too
			s := openStore(t, scratch(t), o)
			if how == ColdDirect {
				stopService(s, "page-cache") // it would find that even the recent records are not cached
			}
			short := put(t, s, newMessage("t", 0, "short"))
			long := put(t, s, newMessage("t", 0, text("long", 9000)))
			recent := short
			for logOf(s).Committed()-long.End() <= 10_000 {
				recent = put(t, s, newMessage("t", 0, text("more", 500)))
			}
			dispatched(t, s) // a dispatcher that is behind also loads old pages
			for _, c := range []struct {
				name  string
				at    PutResult
				calls int64
			}{{"recent", recent, 0}, {"short", short, 1}, {"long", long, 2}} {
				want := c.calls
				if how == ColdFault {
					want = 0
				}
				before := calls(&counted)
				read(t, s, c.at.PhysicalOffset)
				if got := calls(&counted) - before; got != want {
					t.Errorf("%s record: %d calls, want %d", c.name, got, want)
				}
			}
		})
	}
}

// Without direct I/O and MADV_POPULATE_READ, cold records are still readable. The store logs one
// warning for each and reports the failure in its snapshot.
func TestColdRead_WorksWithoutItsSystemCalls(t *testing.T) {
	t.Parallel()
	var log warnings
	o := small(Options{ColdAfterBytes: 1})
	o = withMapper(o, &reading{refuse: errors.ErrUnsupported})
	o.Logger = log.logger()
	s := openStore(t, scratch(t), o)
	for i := range 5 {
		m := newMessage("t", 0, text(body(i), 3000*i))
		if want := asStored(m, put(t, s, m)); read(t, s, want.offset) != want {
			t.Errorf("record %d differs from what was put", i)
		}
	}
	for _, call := range []string{"direct read", "populate cold record"} {
		if n := log.count(call); n != 1 {
			t.Errorf("%d warnings with %s, want 1:\n%s", n, call, log.String())
		}
		if got := s.Snapshot().SystemCalls[call]; !strings.HasPrefix(got, "failed: ") {
			t.Errorf("the snapshot reports %q for %s", got, call)
		}
	}
}

// A direct read opens its file, which fails if the process has no descriptor left.
func TestColdRead_WorksWithoutDescriptors(t *testing.T) {
	t.Parallel()
	counted := &reading{refuse: syscall.EMFILE}
	s := openStore(t, scratch(t), small(withMapper(Options{ColdAfterBytes: 1}, counted)))
	m := newMessage("t", 0, "old")
	want := asStored(m, put(t, s, m))
	put(t, s, newMessage("t", 0, text("new", 9000)))
	for reads := range int64(2) {
		if read(t, s, want.offset) != want || counted.direct.Load() != reads+1 {
			t.Errorf("read %d: wrong record, or %d direct reads were tried; want one each time",
				reads+1, counted.direct.Load())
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
