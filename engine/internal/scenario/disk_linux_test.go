package scenario

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// namespaceVariable is the environment variable that marks the child process of inNamespace.
const namespaceVariable = "ENGINE_TEST_NAMESPACE"

// inNamespace runs the test again as root of a new user and mount namespace. That process may mount
// file systems but, unlike real root, is bound by RLIMIT_MEMLOCK. inNamespace returns true in the
// child, and false in the parent after the child has passed.
func inNamespace(t *testing.T) bool {
	t.Helper()
	if os.Getenv(namespaceVariable) != "" {
		return true
	}
	skipIfShort(t)
	t.Parallel() // the child shares no limits or counters with other tests
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", fmt.Sprint("-long=", *long))
	child.Env = append(os.Environ(), namespaceVariable+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
	}
	output, err := child.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Skipf("no user namespaces here: %v", err)
	}
	if err != nil {
		t.Fatalf("in the child: %v\n%s", err, output)
	}
	if strings.Contains(string(output), "--- SKIP") {
		t.Skipf("in the child:\n%s", output)
	}
	if !strings.Contains(string(output), "--- PASS: "+t.Name()) {
		t.Fatalf("the child ran no test:\n%s", output)
	}
	return false
}

// mountMemory mounts a tmpfs of the given size and returns its directory.
func mountMemory(t *testing.T, size string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("cannot mount a tmpfs in a user namespace: %v", err)
	}
	t.Cleanup(func() { unix.Unmount(dir, unix.MNT_DETACH) })
	return dir
}

// fill creates a file that takes all free space except keep bytes, and returns its path.
func fill(t *testing.T, dir string, keep int64) (path string) {
	t.Helper()
	path = filepath.Join(dir, "filler")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	block := make([]byte, 64<<10)
	var size int64
	for err == nil {
		var n int
		n, err = f.Write(block)
		size += int64(n)
	}
	if !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	if err := f.Truncate(max(0, size-keep)); err != nil {
		t.Fatal(err)
	}
	return path
}

// On a full disk, other stores died of SIGBUS or waited forever for space (apache/rocketmq#9693,
// golang/go#36109, Tencent/BqLog#67). The test fills an 8 MiB file system while it puts messages.
// Further puts return ErrDiskFull, reads continue, and puts succeed again once space is freed.
func TestFullDisk_FailsPutsUntilSpaceIsFreed(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, allocate := range []Allocation{AllocateFallocate, AllocateSparse} {
		for name, o := range map[string]Options{
			"async":         {},
			"sync":          {Flush: FlushSync, SyncPath: SyncMsync},
			"async pwrite":  {SyncPath: SyncPwrite},
			"sync pwrite":   {Flush: FlushSync},
			"warmUp":        {WarmUp: true, Populate: PopulateNone},
			"memoryLock":    {MemoryLock: true},
			"populate=none": {Populate: PopulateNone},
		} {
			t.Run(string(allocate)+" "+name, func(t *testing.T) {
				dir := mountMemory(t, "8m")
				o.Allocate, o.CommitLogFileBytes = allocate, 512<<10
				o.AppendStallTimeout = 10 * time.Second
				// All entries fit into one page, so that the log runs out of space before the queue.
				o.ConsumeQueueFileBytes = 4000
				s := openStore(t, filepath.Join(dir, "store"), small(o))
				first := newMessage("t", 0, "first")
				p, err := s.Put(first)
				if err != nil {
					t.Fatal(err)
				}
				all := []stored{asStored(first, p)}
				dispatched(t, s)
				// fill briefly takes all space, so no log file may be created at that moment.
				eventually(t, "the next file is prepared", func() bool {
					return s.Snapshot().CommitLog.Prepared
				})
				fillerPath := fill(t, dir, 5<<19)

				for i := 0; err == nil; i++ {
					if i > 3000 {
						t.Fatal("3000 messages of 20 kB did not fill the 8 MiB disk")
					}
					m := newMessage("t", 0, text(body(i), 20_000))
					var p PutResult
					p, err = s.Put(m)
					if p.Size > 0 {
						all = append(all, asStored(m, p))
					}
				}
				if len(all) < 100 {
					t.Errorf("full after %d messages: %v", len(all), err)
				}
				for i := range 20 {
					m := newMessage("t", 0, text("beyond", 20_000))
					p, err := s.Put(m)
					if p.Size > 0 {
						all = append(all, asStored(m, p))
					}
					if !errors.Is(err, ErrDiskFull) {
						t.Fatalf("put %d on a full disk: got %v, want ErrDiskFull", i, err)
					}
					if errors.Is(err, ErrOverloaded) { // dispatch ran out of space first; each put waits for it
						break
					}
				}
				for _, r := range all[:100] {
					if got := read(t, s, r.offset); got != r {
						t.Fatalf("on a full disk: at %d: got %+v", r.offset, got)
					}
				}
				if err := s.Snapshot().CommitLog.CheckWatermarks(); err != nil {
					t.Error(err)
				}
				if err := os.Remove(fillerPath); err != nil {
					t.Fatal(err)
				}
				m := newMessage("t", 0, text("after", 20_000))
				eventually(t, "an attempt to create a file is due", func() bool {
					p, err = s.Put(m)
					return !errors.Is(err, ErrDiskFull)
				})
				if err != nil {
					t.Fatalf("put after space returned: %v", err)
				}
				all = append(all, asStored(m, p))
				if err := s.Flush(); err != nil {
					t.Fatalf("flush after space returned: %v", err)
				}
				if got := scan(t, s); len(got) != len(all) {
					t.Errorf("%d records, want %d", len(got), len(all))
				}
			})
		}
	}
}

// The log has reserved its blocks, so only the new queue finds no space.
func TestFullDisk_IsNamedByAPutThatWaitsForDispatch(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "8m")
	s := openStore(t, filepath.Join(dir, "store"), small(Options{CommitLogFileBytes: 512 << 10}))
	put(t, s, newMessage("t", 0, "first"))
	eventually(t, "the next file is prepared", func() bool { return s.Snapshot().CommitLog.Prepared })
	fillerPath := fill(t, dir, 0)
	put(t, s, newMessage("new", 0, text("more than the backlog may hold", 100_000)))
	eventually(t, "a put says that the disk is full", func() bool {
		_, err := putBriefly(s, newMessage("t", 0, "waiting"))
		return errors.Is(err, ErrDiskFull) && errors.Is(err, ErrOverloaded)
	})
	if err := os.Remove(fillerPath); err != nil {
		t.Fatal(err)
	}
	awaitQueueEnd(t, s, "new", 1)
}

// In prometheus/prometheus#10015 a store could not start on a full disk, so it could not free any
// space.
//
// Here a store opens for reading and cleaning with little or no free space, even after a kill and
// without its queues and index. New messages get unused offsets, and all messages are available
// once space is freed. The test uses a 16 MiB file system with a few KiB free.
func TestFullDisk_DoesNotPreventOpen(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 10, IndexItems: 30})
	for _, killed := range []bool{false, true} {
		for _, bare := range []bool{false, true} {
			for _, keep := range everyOther([]int64{0, 4 << 10, 12 << 10, 32 << 10}) {
				t.Run(fmt.Sprintf("killed=%v bare=%v free=%d", killed, bare, keep), func(t *testing.T) {
					from, all, _ := corruptStore(t, o, killed)
					dir := filepath.Join(mountMemory(t, "16m"), "store")
					if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
						t.Fatal(err)
					}
					if bare {
						remove(t, storedir.Layout(dir).ConsumeQueueDir())
						remove(t, storedir.Layout(dir).IndexDir())
						remove(t, storedir.Layout(dir).CheckpointPath())
					}
					fillerPath := fill(t, filepath.Dir(dir), keep)
					s := openStore(t, dir, o)
					for _, r := range all {
						if got := read(t, s, r.offset); got != r {
							t.Fatalf("at %d: got %+v", r.offset, got)
						}
					}
					if _, err := s.DeleteExpired(); err != nil {
						t.Errorf("clean: %v", err)
					}
					var err error
					for i := 0; err == nil && i < 100; i++ {
						_, err = s.Put(newMessage("t", int32(i%2), text(body(i), 500)))
					}
					if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), "bytes are free") {
						t.Errorf("put on a full disk: %v", err)
					}
					remove(t, fillerPath)
					eventually(t, "puts are accepted", func() bool {
						_, err = s.Put(newMessage("t", 0, "after"))
						return !errors.Is(err, ErrDiskFull)
					})
					if err != nil {
						t.Fatal(err)
					}
					dispatched(t, s)
					eventually(t, "the index is complete", func() bool {
						n, err := countKey(s, "key39")
						return n == 1 && err == nil
					})
					checkDerived(t, s)
				})
			}
		}
	}
}

// On a full disk the current log file may have room while a lost checkpoint file cannot be
// recreated. A durably stored message must still be acknowledged, or its producer would send it
// again.
func TestFullDisk_AcknowledgesAPutWithoutACheckpoint(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := filepath.Join(mountMemory(t, "16m"), "store")
	o := small(Options{Flush: FlushSync})
	s := openUnaudited(t, dir, o, "it is opened again")
	put(t, s, newMessage("t", 0, "first"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	remove(t, storedir.Layout(dir).CheckpointPath())
	fillerPath := fill(t, filepath.Dir(dir), 0)
	s = openStore(t, dir, o)
	put(t, s, newMessage("t", 0, "second"))
	remove(t, fillerPath)
}

// With CorruptionSkip, a store opens on a full disk even if its log is corrupt or a file is
// missing. The skipped range is saved once there is space.
func TestFullDisk_AllowsSkippingCorruption(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 10, IndexItems: 30})
	for _, missing := range []bool{false, true} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("file missing=%v killed=%v", missing, killed), func(t *testing.T) {
				o := o
				o.RecoverFrom, o.OnCorruption = RecoverFirst, CorruptionSkip
				lost := []int{8}
				if missing {
					lost = nil
				}
				from, all, ranges := corruptStore(t, o, killed, lost...)
				if missing {
					remove(t, filepath.Join(storedir.Layout(from).CommitLogDir(), segment.FileName(fileBytes)))
					ranges = commitlog.Ranges{{From: fileBytes, To: 2 * fileBytes}}
					for i, r := range all {
						if ranges[0].Contains(r.offset) {
							lost = append(lost, i)
						}
					}
				}
				dir := filepath.Join(mountMemory(t, "16m"), "store")
				if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
					t.Fatal(err)
				}
				fillerPath := fill(t, filepath.Dir(dir), 0)
				s := openUnaudited(t, dir, o, "its log is corrupt")
				checkSkipped(t, s, all, lost)
				remove(t, fillerPath)
				dispatched(t, s)
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				o.OnCorruption = CorruptionReject
				s = openUnaudited(t, dir, o, "its log is corrupt")
				if r := s.Snapshot().Recovery; !slices.Equal(r.Skipped, logRanges(ranges)) {
					t.Errorf("the next start has %v skipped, want %v", r.Skipped, ranges)
				}
				checkSkipped(t, s, all, lost)
			})
		}
	}
}

// The corruption is in an old file, which an Open normally does not verify.
func TestFullDisk_DoesNotForgetASkippedRangeThatCannotBeSaved(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := filepath.Join(mountMemory(t, "16m"), "store")
	o := small(Options{CommitLogFileBytes: fileBytes, OnCorruption: CorruptionSkip})
	s := openUnaudited(t, dir, o, "its log will be corrupt")
	m := newMessage("t", 0, text("x", 700))
	put(t, s, m)
	corrupt := put(t, s, m)
	for logOf(s).Appended() < 10*fileBytes {
		put(t, s, m)
	}
	noErrors(t, s.Close())
	patch(t, dir, fileBytes, corrupt.PhysicalOffset, func(b []byte) { b[200] ^= 1 })
	spares, err := filepath.Glob(filepath.Join(layoutOf(s).ConfigDir(), ".spare*"))
	noErrors(t, err)
	for _, path := range spares {
		remove(t, path)
	}
	fill(t, filepath.Dir(dir), 0)

	fromFirst := o
	fromFirst.RecoverFrom = RecoverFirst
	s = openUnaudited(t, dir, fromFirst, "its log is corrupt")
	want := s.Snapshot().Recovery.Skipped
	noErrors(t, partsOf(s).QueueFlusher.SyncAll())
	killed := kill(t, s)
	if err := s.Close(); err == nil {
		t.Error("Close did not report the unsaved range")
	}
	for name, dir := range map[string]string{"killed": killed, "closed": dir} {
		got := openUnaudited(t, dir, o, "its log is corrupt").Snapshot().Recovery.Skipped
		if len(got) != 1 || !slices.Equal(got, want) {
			t.Errorf("%s: the next Open skips %v, want %v", name, got, want)
		}
	}
}

// Messages that are put on a full disk, before the queues are rebuilt, get queue
// offsets after those already assigned in the log.
func TestFullDisk_KeepsTheOffsetsOfLostQueues(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	o := small(Options{CommitLogFileBytes: fileBytes, DisableIndex: true})
	var old []*message.Message
	for i := range 5 {
		old = append(old, newMessage("t", 0, body(i)))
	}
	from, _ := written(t, o, true, old...)
	dir := filepath.Join(mountMemory(t, "16m"), "store")
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	remove(t, storedir.Layout(dir).ConsumeQueueDir())
	fillerPath := fill(t, filepath.Dir(dir), 0)
	s := openStore(t, dir, o)
	put(t, s, newMessage("t", 0, "new"))
	remove(t, fillerPath)
	dispatched(t, s)
	checkDerived(t, s)
}

// This is apache/rocketmq#9693 at the end of a sparse file, where no block can be allocated for the
// blank record. The next file, which is already created, must not be orphaned, or every later roll
// would fail to create it.
func TestFullDisk_FailsTheRollUntilSpaceIsFreed(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "2m")
	const page = 4096
	s := openStore(t, filepath.Join(dir, "store"), small(Options{
		CommitLogFileBytes: 16 * page, FlushInterval: never,
		Allocate: AllocateSparse, Populate: PopulateNone,
	}))
	m := newMessage("t", 0, text("three pages", 3*page-overhead(t, "t")))
	for range 5 { // the last page of the file stays a hole
		put(t, s, m)
	}
	fillerPath := fill(t, dir, 0)
	for range 3 {
		if _, err := s.Put(m); !errors.Is(err, ErrDiskFull) {
			t.Fatalf("got %v, want ErrDiskFull", err)
		}
	}
	if err := os.Remove(fillerPath); err != nil {
		t.Fatal(err)
	}
	if p := put(t, s, m); p.PhysicalOffset != 16*page || p.QueueOffset != 5 {
		t.Errorf("after space returned: %+v, want the start of the second file", p)
	}
	auditStore(t, s)
}

// On a full disk every put returns instead of waiting for space (Tencent/BqLog#67). The writers
// retry every 10 ms, and the store does not retry in between: it makes at most one attempt per put
// to create a file, starts no goroutines, and uses almost no CPU.
func TestFullDisk_BlocksNoWriter(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const writers, puts = 4, 60
	dir := mountMemory(t, "16m")
	var allocations atomic.Int64
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	disk.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpAllocate {
			allocations.Add(1)
		}
		return nil
	})
	o := small(Options{CommitLogFileBytes: 1 << 20})
	o = withDisk(o, disk)
	s := openStore(t, filepath.Join(dir, "store"), o)
	fillerPath := fill(t, dir, 2<<20)
	refusals := func(count int, pause time.Duration) (goroutines int64) {
		var writing sync.WaitGroup
		var mu sync.Mutex
		var most int64 // guarded by mu
		for range writers {
			writing.Go(func() {
				for refused := 0; refused < count; time.Sleep(pause) {
					_, err := s.Put(newMessage("t", 0, text("x", 5000)))
					if err == nil {
						continue
					}
					refused++
					if !errors.Is(err, ErrDiskFull) {
						t.Errorf("got %v, want ErrDiskFull", err)
						return
					}
					mu.Lock()
					most = max(most, int64(runtime.NumGoroutine()))
					mu.Unlock()
				}
			})
		}
		writing.Wait()
		return most
	}
	refusals(200, 0)
	idle, made := runtime.NumGoroutine(), allocations.Load()
	most := refusals(puts, 10*time.Millisecond)
	if limit := int64(idle + 2*writers); most > limit {
		t.Errorf("%d goroutines with %d writers, %d without", most, writers, idle)
	}
	if n := allocations.Load() - made; n > writers*puts {
		t.Errorf("%d attempts to create a file in %d puts", n, writers*puts)
	}
	// The puts themselves cost more on a slower machine, so only the time after them is checked.
	used, began := processorTime(t), time.Now()
	time.Sleep(500 * time.Millisecond)
	if used, passed := processorTime(t)-used, time.Since(began); used > passed/2 {
		t.Errorf("used %v of CPU time in the %v after rejected puts", used, passed)
	}
	if err := os.Remove(fillerPath); err != nil {
		t.Fatal(err)
	}
	auditStore(t, s)
}

// In e2b-dev/infra PR 3385 one unreadable page of a mapping killed the process. If another process
// truncates a log file, reads and appends in that file fail, and everything else continues.
func TestLog_ReportsExternalTruncationAsAnError(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		for _, flush := range []FlushMode{FlushAsync, FlushSync} {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				const size = 64 << 10
				s := openUnaudited(t, scratch(t), small(Options{
					CommitLogFileBytes: size, SyncPath: path, Flush: flush, FlushInterval: never, CommitInterval: never,
				}), "its files are truncated while it is open")
				var all []stored
				for i := range 70 { // 32 messages per file
					m := newMessage("t", 0, text(body(i), 1900))
					all = append(all, asStored(m, put(t, s, m)))
				}
				dispatched(t, s)
				cut := func(index int64) {
					path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(index*size))
					if err := os.Truncate(path, size/2); err != nil {
						t.Fatal(err)
					}
				}
				cut(1)
				for _, r := range all {
					file, pos := r.offset/size, r.offset%size
					lost := file == 1 && pos+int64(r.size) > size/2
					v, err := s.At(r.offset)
					switch {
					case err == nil && lost:
						t.Errorf("record at %d of file %d was read although it is truncated", pos, file)
					case err != nil && !lost:
						t.Errorf("record at %d of file %d: %v", pos, file, err)
					}
					if err == nil {
						v.Release()
					}
				}
				// The active file is unaffected, so appends succeed until it is truncated too.
				put(t, s, newMessage("t", 0, "the tail is whole"))
				tail := logOf(s).Appended()/size*size + size/2
				for logOf(s).Appended() < tail {
					put(t, s, newMessage("t", 0, text("up to the cut", 1900)))
				}
				dispatched(t, s)
				cut(2)
				refused := 0
				for range 5 {
					if _, err := s.Put(newMessage("t", 0, text("behind the cut", 1900))); err != nil {
						refused++
						namesCause := strings.Contains(err.Error(), "truncated by another process")
						if !namesCause && !errors.Is(err, ErrSyncFailed) {
							t.Errorf("put into the truncated file: %v", err)
						}
					}
				}
				if pooled := path == SyncPwrite && flush == FlushAsync; !pooled && refused != 5 {
					t.Errorf("%d of 5 puts into the truncated file were rejected", refused)
				}
				if err := s.Flush(); err == nil && path == SyncPwrite {
					t.Error("flush of a truncated file succeeded, want an error")
				}
				if got := read(t, s, all[0].offset); got != all[0] {
					t.Errorf("first record: got %+v", got)
				}
			})
		}
	}
}

// In mxsm/rocketmq-rust PR 4039 a failed mlock was reported without its cause. Here the store
// continues unlocked, logs one warning with the errno and the limit, and reports the failure in its
// snapshot.
func TestMemoryLock_WarnsOnceAboveTheLimit(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: 64 << 10, Max: 64 << 10}); err != nil {
		t.Fatal(err)
	}
	log := &warnings{}
	o := small(Options{CommitLogFileBytes: 256 << 10, MemoryLock: true})
	o.Logger = log.logger()
	s := openStore(t, t.TempDir(), o)
	for s.Snapshot().CommitLog.Rolls < 5 {
		put(t, s, newMessage("t", 0, text("x", 10_000)))
	}
	if n := log.count("mlock", "cannot allocate memory", "RLIMIT_MEMLOCK 65536"); n != 1 {
		t.Errorf("%d warnings about the lock, want 1:\n%s", n, log)
	}
	snap := s.Snapshot()
	got := snap.SystemCalls["mlock"]
	if !strings.HasPrefix(got, "failed: ") || !strings.Contains(got, "RLIMIT_MEMLOCK 65536") {
		t.Errorf("the snapshot reports %q", got)
	}
	if got := snap.SystemCallFailures["mlock"]; got < 5 {
		t.Errorf("%d failures counted, want one per file", got)
	}
}

// In apache/rocketmq#6209 pages were locked and never unlocked. In every append mode, only the
// active file, the preallocated next file and any transient buffers stay locked.
func TestMemoryLock_LocksOnlyTheActiveAndNextFile(t *testing.T) {
	skipIfShort(t)
	const size = 64 << 10
	skipUnlessLockable(t, 32*size) // every file, because unlocking may lag, and the buffers
	for _, o := range []Options{
		{Flush: FlushAsync},
		{Flush: FlushSync},
	} {
		for _, path := range []SyncPath{SyncMsync, SyncPwrite} {
			name := fmt.Sprintf("flush=%s syncPath=%s", o.Flush, path)
			t.Run(name, func(t *testing.T) {
				before := lockedBytes(t)
				o.CommitLogFileBytes, o.MemoryLock, o.WarmUp, o.SyncPath = size, true, true, path
				s := openStore(t, t.TempDir(), small(o))
				for i := 0; s.Snapshot().CommitLog.Rolls < 20; i++ {
					put(t, s, newMessage("t", 0, text(body(i), 10_000)))
				}
				if outcome := s.Snapshot().SystemCalls["mlock"]; outcome != "ok" {
					t.Fatalf("mlock: %s", outcome)
				}
				most := int64(2 * size)
				if path == SyncPwrite {
					most += int64(s.Options().TransientBuffers) * min(size, 8<<20)
				}
				// Full files are unlocked in the background.
				eventually(t, fmt.Sprintf("at most %d bytes are locked", most), func() bool {
					return lockedBytes(t)-before <= most
				})
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if got := lockedBytes(t) - before; got != 0 {
					t.Errorf("%d bytes are locked after Close", got)
				}
			})
		}
	}
}

// skipUnlessLockable skips the test if the kernel does not let this process lock so many bytes.
func skipUnlessLockable(t *testing.T, bytes int) {
	t.Helper()
	memory, err := unix.Mmap(-1, 0, bytes, unix.PROT_READ, unix.MAP_ANON|unix.MAP_PRIVATE)
	noErrors(t, err)
	defer unix.Munmap(memory)
	if err := unix.Mlock(memory); err != nil {
		t.Skipf("cannot lock %d bytes of memory: %v", bytes, err)
	}
}

// lockedBytes returns the amount of locked memory of this process (VmLck).
func lockedBytes(t *testing.T) int64 {
	t.Helper()
	b, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Skipf("needs /proc: %v", err)
	}
	for line := range strings.Lines(string(b)) {
		var kib int64
		if n, _ := fmt.Sscanf(line, "VmLck: %d kB", &kib); n == 1 {
			return kib << 10
		}
	}
	t.Fatal("no VmLck in /proc/self/status")
	return 0
}
