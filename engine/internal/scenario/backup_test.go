package scenario

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/storedir"
)

// backUp takes a backup, checks that it verifies before it is ever opened, and returns its path.
func backUp(t *testing.T, s *Store) (dir string) {
	t.Helper()
	dir = filepath.Join(scratch(t), "backup")
	noErrors(t, s.Backup(dir))
	mustVerify(t, dir)
	return dir
}

func mustVerify(t *testing.T, dir string) {
	t.Helper()
	if r := verifyBefore(t, dir, Options{}); len(r.Faults) > 0 || r.State.Abort {
		t.Fatalf("the backup has the faults %v (abort marker: %v)", r.Faults, r.State.Abort)
	}
}

// openBackup opens a backup with the default options. A warning fails the test.
func openBackup(t *testing.T, dir string) *Store {
	t.Helper()
	var logged warnings
	s := openStore(t, dir, ignoringDiskUsage(Options{Logger: logged.logger()}))
	if logged.String() != "" {
		t.Errorf("opening the backup has logged:\n%s", &logged)
	}
	return s
}

func mustBeMissing(t *testing.T, path string) {
	t.Helper()
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s: got %v, want it to be missing", path, err)
	}
}

// A pausedBackup lets a test act in the middle of a backup, which measures the disk before each write.
type pausedBackup struct {
	*Store
	disk   fakeDisk
	dir    string
	action atomic.Pointer[func()]
}

func newPausedBackup(t *testing.T, o Options) *pausedBackup {
	p := &pausedBackup{dir: filepath.Join(scratch(t), "backup")}
	p.open(t, scratch(t), o)
	return p
}

func (p *pausedBackup) open(t *testing.T, dir string, o Options) {
	p.disk.set(10, nil)
	o = withDiskUsage(small(o), func(path string) (fsutil.DiskUsage, error) {
		if action := p.action.Swap(nil); action != nil {
			(*action)()
		}
		return p.disk.usage(path)
	})
	p.Store = openStore(t, dir, enginetest.HoldLoops(o, "watch", "clean"))
}

// run takes the backup, and calls action as soon as a file of the copy matches pattern.
func (p *pausedBackup) run(t *testing.T, pattern string, action func()) error {
	var check func()
	check = func() {
		if found, _ := filepath.Glob(filepath.Join(p.dir, pattern)); len(found) > 0 {
			action()
		} else {
			p.action.Store(&check)
		}
	}
	p.action.Store(&check)
	err := p.Backup(p.dir)
	if p.action.Swap(nil) != nil {
		t.Fatalf("the backup has not paused at %s: %v", pattern, err)
	}
	return err
}

func TestBackup_CopiesAStoreUnderLoad(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]Options{
		"default":           {},
		"synchronous":       {Flush: FlushSync},
		"transient buffers": {SyncPath: SyncPwrite, CommitInterval: never, FlushInterval: never},
		"buffered queues":   {MaxMappedQueues: 1, ConsumeQueueExt: true},
		"retention":         {MaxLogBytes: 64 << 10, CleanInterval: time.Millisecond, DeleteFileInterval: time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := openStore(t, scratch(t), small(o))
			var acked [3]atomic.Int64 // by queue
			ctx, stop := context.WithCancel(t.Context())
			var load sync.WaitGroup
			defer load.Wait()
			defer stop()
			for id := range int32(len(acked)) {
				load.Go(func() {
					for i := 0; ctx.Err() == nil; i++ {
						m := keyedMessage("t", "", fmt.Sprint(id, "-", i), text(body(i), 200))
						m.QueueID = id
						if _, err := s.Put(m); err != nil {
							t.Errorf("put: %v", err)
							return
						}
						acked[id].Add(1)
						time.Sleep(100 * time.Microsecond)
					}
				})
				load.Go(func() {
					_ = s.Consume(ctx, Consumer{Name: "c", Topic: "t", QueueID: id}, func(*StoredMessage) error { return nil })
				})
			}

			wantNext := make(map[string][]int64) // by backup
			for round := range int64(3) {
				eventually(t, "more messages are put", func() bool { return acked[0].Load() > 100*round })
				before := []int64{acked[0].Load(), acked[1].Load(), acked[2].Load()}
				wantNext[backUp(t, s)] = before
			}
			stop()
			for dir, before := range wantNext {
				restored := openBackup(t, dir)
				for id := range int32(len(acked)) {
					first, got := queueBodies(t, restored, "t", id)
					if next := first + int64(len(got)); next < before[id] || first > 0 && o.MaxLogBytes == 0 {
						t.Errorf("queue %d has [%d, %d), want at least [0, %d)", id, first, next, before[id])
					}
					for i, got := range got {
						if want := text(body(int(first)+i), 200); got != want {
							t.Fatalf("queue %d: got %q, want %q", id, got, want)
						}
					}
				}
			}
		})
	}
}

func TestBackup_OfAnEmptyStoreOpens(t *testing.T) {
	t.Parallel()
	restored := openBackup(t, backUp(t, openStore(t, scratch(t), small(Options{}))))
	putMany(t, restored, "t", 1)
	wantConsumed(t, restored, billing, 0, 1)
}

func TestBackup_HasThePositionsOfRunningConsumers(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), enginetest.HoldLoops(small(Options{FlushInterval: never}), "positions"))
	putMany(t, s, "t", 5)
	consumeInBackground(t, s, billing)
	eventually(t, "all are handled", func() bool { next, _ := s.Position(billing); return next == 5 })
	wantPosition(t, openBackup(t, backUp(t, s)), billing, 5)
}

func TestBackup_LeavesOutWhatHappensMeanwhile(t *testing.T) {
	t.Parallel()
	p := newPausedBackup(t, Options{})
	putKeyed(t, p.Store, 150)
	noErrors(t, p.run(t, "consumequeue/t/0/*", func() {
		putKeyed(t, p.Store, 600) // fills queue and index files
		wantConsumed(t, p.Store, billing, 0, 250)
		noErrors(t, p.SetPosition(billing, 250))
	}))
	mustVerify(t, p.dir)
	restored := openBackup(t, p.dir)
	wantConsumed(t, restored, billing, 0, 50)
	if found := queryAll(t, restored, "t", "7"); len(found) != 1 {
		t.Errorf("found a key at %v, want it once", found)
	}
}

func TestBackup_KeepsWhatRetentionDeletesMeanwhile(t *testing.T) {
	t.Parallel()
	for _, pauseAt := range []string{"consumequeue/t/0/*", "index/*", "commitlog/0*"} {
		p := newPausedBackup(t, Options{})
		putKeyed(t, p.Store, 900)
		noErrors(t, p.run(t, pauseAt, func() {
			putKeyed(t, p.Store, 450)
			expireAll(t, p.Store)
		}))
		mustVerify(t, p.dir)
		restored := openBackup(t, p.dir)
		wantConsumed(t, restored, billing, 0, 300)
		checkDerived(t, restored)
	}
}

func TestBackup_KeepsATopicThatIsDeletedMeanwhile(t *testing.T) {
	t.Parallel()
	for _, laterMessages := range []int{0, 600} {
		p := newPausedBackup(t, Options{})
		putMany(t, p.Store, "earlier", 3)
		noErrors(t, p.DeleteTopic("earlier"))
		putKeyed(t, p.Store, 450)
		noErrors(t, partsOf(p.Store).QueueFlusher.SyncAll())
		noErrors(t, p.run(t, "consumequeue/t/0/*", func() {
			noErrors(t, p.DeleteTopic("t"))
			putKeyed(t, p.Store, laterMessages)
		}))
		mustVerify(t, p.dir)
		restored := openBackup(t, p.dir)
		for id := range int32(3) {
			if first, got := queueBodies(t, restored, "t", id); first != 0 || len(got) != 150 {
				t.Errorf("queue %d has %d messages from %d on, want 150 from 0 on", id, len(got), first)
			}
		}
		if first, next := restored.QueueBounds("earlier", 0); first != 3 || next != 3 {
			t.Errorf("the topic that was deleted before has [%d, %d), want [3, 3)", first, next)
		}
	}
}

func TestBackup_ContinuesTheOffsetsOfExpiredQueues(t *testing.T) {
	t.Parallel()
	p := newPausedBackup(t, Options{MaxMappedQueues: 1})
	topics := []string{"first", "buffered", "removed"}
	for _, topic := range topics {
		putMany(t, p.Store, topic, 3)
	}
	noErrors(t, partsOf(p.Store).QueueFlusher.SyncAll())
	expireAll(t, p.Store)
	remove(t, layoutOf(p.Store).ExpiredQueuesPath()) // the store does without it on a full disk
	noErrors(t, p.run(t, "consumequeue/buffered/0/*", func() { noErrors(t, p.DeleteTopic("removed")) }))
	mustVerify(t, p.dir)
	restored := openBackup(t, p.dir)
	for _, topic := range topics {
		if got := put(t, restored, newMessage(topic, 0, "next")).QueueOffset; got != 3 {
			t.Errorf("%s continues at %d, want 3", topic, got)
		}
	}
}

func TestBackup_DeliversEachDelayedMessageOnceAndInTime(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), withoutDelivery()
	o.DelayLevels = "1m 100h"
	s := openStore(t, dir, o)
	put(t, s, delayedMessage("t", 0, 2, "waiting"))
	noErrors(t, s.Close())
	o.DelayLevels = "1m 1s" // must not apply to the waiting message
	s = openStore(t, dir, o)
	for range 2 { // only the first delivery is saved
		put(t, s, delayedMessage("t", 0, 1, "delivered"))
		dispatched(t, s)
		_, err := partsOf(s).Delivery.Step(time.Now().Add(time.Hour))
		noErrors(t, err)
	}

	restored := openByHand(t, backUp(t, s), small(Options{}))
	for _, want := range []struct{ hours, delivered int }{{99, 0}, {101, 1}} {
		at := time.Now().Add(time.Duration(want.hours) * time.Hour)
		if got := deliverAt(t, restored, at.UnixMilli()); got != want.delivered {
			t.Errorf("delivered %d messages after %d hours, want %d", got, want.hours, want.delivered)
		}
	}
}

func TestBackup_KeepsTheRetentionTimeAndTheFileSizes(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{FileReserved: 720 * time.Hour}))
	putKeyed(t, s, 10)
	kept := func(o Options) []any {
		return []any{o.FileReserved, o.CommitLogFileBytes, o.ConsumeQueueFileBytes, o.IndexSlots, o.IndexItems}
	}
	if got, want := kept(openBackup(t, backUp(t, s)).Options()), kept(s.Options()); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBackup_KeepsUnconfirmedMessagesHidden(t *testing.T) {
	t.Parallel()
	o := small(Options{Replicated: true})
	s := openStore(t, scratch(t), o)
	noErrors(t, s.Confirm(put(t, s, keyedMessage("t", "", "key", "confirmed")).End()))
	end := put(t, s, keyedMessage("t", "", "key", "unconfirmed")).End()

	restored := openStore(t, backUp(t, s), o)
	if _, next := restored.QueueBounds("t", 0); next != 1 {
		t.Errorf("%d messages are visible, want 1", next)
	}
	noErrors(t, restored.Confirm(end))
	wantConsumed(t, restored, billing, 0, 2)
}

func TestBackup_CopiesTheStoresOfOtherPrograms(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"releases/0.3-killed", "releases/0.8-closed", "rocketmq-broker/timer-delivered", "rocketmq-peer/v5.5.1-deleted",
		"rocketmq-4.x/v4.9.4-expired", "rocketmq-4.x/v4.9.4-killed-damaged-middle",
	} {
		unpacked := dirtest.Unpack(t, filepath.Join(archives, name+".tar.gz"))
		dir := filepath.Join(unpacked, names(t, unpacked)[0], "store")
		brokerFiles := []string{"config/subscriptionGroup.json", "config/acl/users", "kvStore/data"}
		for _, name := range append(brokerFiles, ".myapp/state") {
			create(t, dir, name, "{}")
		}
		o := ignoringDiskUsage(Options{FileReserved: 300_000 * time.Hour, Logger: new(warnings).logger()})
		o = enginetest.HoldLoops(o, "schedule")
		repairing := o
		repairing.OnCorruption, repairing.OnMissingQueue = CorruptionSkip, MissingQueueDelete
		s := openUnaudited(t, dir, repairing, "its backup is verified")
		copied := backUp(t, s)
		for _, name := range brokerFiles {
			if content, err := os.ReadFile(filepath.Join(copied, name)); string(content) != "{}" {
				t.Errorf("%s has %q, %v", name, content, err)
			}
		}
		mustBeMissing(t, filepath.Join(copied, ".myapp"))
		restored := openUnaudited(t, copied, o, "it is verified")
		for _, q := range partsOf(s).Queues.All() {
			if got, want := bodies(t, restored, q.Topic, q.ID), bodies(t, s, q.Topic, q.ID); !slices.Equal(got, want) {
				t.Errorf("%s: the copy has %d messages in %s/%d, which differ from the store's %d", name, len(got), q.Topic, q.ID, len(want))
			}
		}
	}
}

func TestBackup_IsSparsePrivateAndSharesNoFile(t *testing.T) {
	t.Parallel()
	o := ignoringDiskUsage(Options{CommitLogFileBytes: 32 << 20, IndexSlots: 1 << 20, IndexItems: 4 << 20})
	s := openUnaudited(t, filepath.Join(t.TempDir(), "store"), o, "the audit would copy the holes")
	putKeyed(t, s, 3)
	const logFile = "commitlog/00000000000000000000"
	noErrors(t, os.Chmod(dirOf(s), 0o700), os.Chmod(filepath.Join(dirOf(s), logFile), 0o600))
	dir := filepath.Join(t.TempDir(), "backup")
	noErrors(t, s.Backup(dir), s.Close())

	if used, err := fsutil.Allocated(dir); err != nil || used > 6<<20 { // the slots have 4 MiB
		t.Errorf("the copy of three messages takes %d bytes (%v)", used, err)
	}
	noErrors(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		noErrors(t, err)
		info, err := os.Lstat(filepath.Join(dir, name))
		noErrors(t, err)
		forbidden := fs.ModeSymlink | 0o007
		if name == "." || name == logFile {
			forbidden |= 0o070
		}
		if links := info.Sys().(*syscall.Stat_t).Nlink; info.Mode()&forbidden != 0 || !info.IsDir() && links != 1 {
			t.Errorf("%s has the mode %v and %d links", name, info.Mode(), links)
		}
		return nil
	}))
}

func TestBackup_NeedsAnEmptyDirectoryOutsideTheStore(t *testing.T) {
	t.Parallel()
	dir, outside := scratch(t), scratch(t)
	logDir := filepath.Join(outside, "log")
	noErrors(t, os.Mkdir(logDir, 0o700), os.Symlink(logDir, filepath.Join(dir, "commitlog")))
	noErrors(t, os.Symlink(filepath.Join(dir, "consumequeue"), filepath.Join(outside, "link")))
	s := openUnaudited(t, dir, small(Options{}), "its log is a link")
	putMany(t, s, "t", 3)
	earlier := backUp(t, s)
	create(t, outside, "file", "mine")

	for path, want := range map[string]error{
		"":                                    ErrInvalidArgument,
		dir:                                   ErrInvalidArgument,
		filepath.Join(dir, "new", "new"):      ErrInvalidArgument,
		filepath.Join(logDir, "new"):          ErrInvalidArgument,
		filepath.Join(outside, "link", "new"): ErrInvalidArgument,
		filepath.Join(outside, "file"):        syscall.ENOTDIR,
		outside:                               fs.ErrExist,
	} {
		if err := s.Backup(path); !errors.Is(err, want) {
			t.Errorf("backup to %q: got %v, want %v", path, err, want)
		}
		if strings.HasSuffix(path, "new") {
			mustBeMissing(t, path)
		}
	}
	dirtest.Unchanged(t, earlier, func() {
		if err := s.Backup(earlier); !errors.Is(err, fs.ErrExist) {
			t.Errorf("backup over another: got %v", err)
		}
	})

	volume := scratch(t)
	create(t, volume, "lost+found/#12", "")
	for _, path := range []string{volume, filepath.Join(outside, "a", "b") + "/"} {
		noErrors(t, s.Backup(path))
		mustVerify(t, path)
	}
}

func TestBackup_FailsAndLeavesNothingIfTheStoreCloses(t *testing.T) {
	t.Parallel()
	p := newPausedBackup(t, Options{})
	putKeyed(t, p.Store, 200)
	during := p.run(t, "commitlog/0*", func() { noErrors(t, p.Close()) })
	for _, err := range []error{during, p.Backup(p.dir)} {
		if !errors.Is(err, ErrClosing) {
			t.Errorf("got %v, want ErrClosing", err)
		}
	}
	mustBeMissing(t, p.dir)
}

func TestBackup_StopsBeforeItsCopyForcesADeletion(t *testing.T) {
	t.Parallel()
	p := newPausedBackup(t, Options{DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85})
	putKeyed(t, p.Store, 200)
	noErrors(t, os.Mkdir(p.dir, 0o700))
	if err := p.run(t, "commitlog/0*", func() { p.disk.set(85, nil) }); !errors.Is(err, ErrDiskFull) {
		t.Errorf("got %v, want ErrDiskFull", err)
	}
	if left := names(t, p.dir); len(left) > 0 {
		t.Errorf("the directory still has %v", left)
	}
}

func TestBackup_LeavesTheStoreItsMemoryMappings(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), withMapCountLimit(small(Options{}), func() (int, error) { return 280, nil }))
	putKeyed(t, s, 200)
	dir := filepath.Join(scratch(t), "backup")
	if err := s.Backup(dir); err == nil || !strings.Contains(err.Error(), "vm.max_map_count") {
		t.Errorf("got %v, want an error about the limit", err)
	}
	mustBeMissing(t, dir)
}

func TestBackup_ThatWasKilledIsRejected(t *testing.T) {
	t.Parallel()
	const variable = "COMMITLAB_TEST_BACKUP"
	if pauseAt, dir, isChild := strings.Cut(os.Getenv(variable), ":"); isChild {
		p := &pausedBackup{dir: filepath.Join(dir, "backup")}
		p.open(t, filepath.Join(dir, "store"), Options{})
		putKeyed(t, p.Store, 200)
		t.Fatal(p.run(t, pauseAt, func() { noErrors(t, syscall.Kill(os.Getpid(), syscall.SIGKILL)); select {} }))
	}
	for _, pauseAt := range []string{"lock", "index/*", "commitlog/*16384"} {
		parent := scratch(t)
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"="+pauseAt+":"+parent)
		if out, err := child.CombinedOutput(); child.ProcessState.ExitCode() != -1 {
			t.Fatalf("the child was not killed: %v\n%s", err, bytes.TrimSpace(out))
		}

		dir := filepath.Join(parent, "backup")
		_, repairErr := Repair(t.Context(), dir, Options{})
		_, verifyErr := audit.Verify(t.Context(), dir, audit.Options{})
		for _, err := range []error{mustReject(t, dir, Options{}), repairErr, verifyErr} {
			if !errors.Is(err, storedir.ErrUnfinishedBackup) {
				t.Errorf("killed at %s: got %v, want %v", pauseAt, err, storedir.ErrUnfinishedBackup)
			}
		}
		wantConsumed(t, openStore(t, filepath.Join(parent, "store"), small(Options{})), billing, 0, 67)
	}
}

// Retention deletes the first file of a queue before the backup reaches it. The entries of the second file
// are not written yet, so its copy does not show that earlier ones are missing.
func TestBackup_RebuildsAQueueWhoseFirstFileIsDeletedMeanwhile(t *testing.T) {
	t.Parallel()
	const perFile, entryBytes = 16, 20
	p := newPausedBackup(t, Options{ConsumeQueueFileBytes: perFile * entryBytes})
	putMany(t, p.Store, "a", 1) // is copied first
	putMany(t, p.Store, "t", perFile+2)
	dispatched(t, p.Store)
	second, _ := partsOf(p.Store).Queues.Get("t", 0).FilePosition(perFile)
	entries, err := os.ReadFile(second)
	noErrors(t, err)
	noErrors(t, p.run(t, "consumequeue/a/0/*", func() {
		expireAll(t, p.Store)
		overwrite(t, second, 0, make([]byte, len(entries)))
	}))
	overwrite(t, second, 0, entries)
	mustVerify(t, p.dir)
	wantConsumed(t, openBackup(t, p.dir), billing, 0, perFile+2)
}
