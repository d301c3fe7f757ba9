package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// With MaxLogBytes, the oldest log files are deleted during writing regardless of their age,
// together with the queue and index files that point to them.
func TestRetention_EnforcesMaxLogBytes(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const size = 16 << 10
	for _, way := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		for _, flush := range []FlushMode{FlushAsync, FlushSync} {
			t.Run(string(way)+" "+string(flush), func(t *testing.T) {
				s := openStore(t, scratch(t), small(Options{
					CommitLogFileBytes: size, Flush: flush,
					MaxLogBytes: 4 * size, DeleteFileInterval: time.Millisecond, Destroy: way,
				}))
				var all []PutResult
				for i := range 300 {
					all = append(all, put(t, s, newMessage("t", int32(i%3), text(body(i), 500))))
				}
				eventually(t, "the log meets its limit", func() bool {
					return logOf(s).Appended()-logOf(s).MinOffset() <= 4*size
				})
				left := scan(t, s)
				for i, kept := range all[len(all)-len(left):] {
					if left[i].offset != kept.PhysicalOffset {
						t.Fatalf("%d records are left of %d; number %d is at %d, want %d",
							len(left), len(all), i, left[i].offset, kept.PhysicalOffset)
					}
				}
			})
		}
	}
}

// storeForRetention returns a store with the given number of log files. Its cleaner is stopped, so
// only the test deletes files.
func storeForRetention(t testing.TB, o Options, files int64) (s *Store, all []PutResult) {
	t.Helper()
	o.CleanInterval, o.DeleteFileInterval = never, time.Millisecond
	s = openStore(t, scratch(t), small(o))
	stopService(s, "clean") // a late first pass could delete files during the test
	for i := 0; logOf(s).LastFileEnd() < files*s.Options().CommitLogFileBytes; i++ {
		m := newMessage("t", int32(i%2), text(body(i), 500))
		m.Properties = message.Properties(fmt.Sprintf("KEYS\x01k%d\x02", i))
		all = append(all, put(t, s, m))
	}
	dispatched(t, s)
	if o.Destroy == DestroyBlocking { // these hold files for a moment, which would end a pass
		stopService(s, "window")
		stopService(s, "page-cache")
	}
	return s, all
}

// expire waits until all messages put so far are older than the smallest FileReserved.
func expire(t testing.TB) {
	t.Helper()
	put := time.Now()
	eventually(t, "the clock advances", func() bool { return time.Since(put) > 3*time.Millisecond })
}

// pass runs one cleaning pass at the given time and returns the number of deleted files.
func pass(t testing.TB, s *Store, now time.Time) (files int64) {
	t.Helper()
	before := logOf(s).Snapshot().RetiredFiles
	noErrors(t, partsOf(s).Cleaner.RunPass(now))
	return logOf(s).Snapshot().RetiredFiles - before
}

// at returns the next time with the given hour that is at least the given number of days away.
func at(days, hour int) time.Time {
	now := time.Now()
	return time.Date(now.Year(), now.Month(), now.Day()+days, hour, 30, 0, 0, time.Local)
}

// nextPassAtFour returns a time in the deletion hour at which a pass is due, even if CleanInterval is
// never.
func nextPassAtFour() time.Time { return at(int(never/(24*time.Hour))+2, 4) }

// During the deletion hour, each pass deletes ten expired log files, followed by the queue and
// index files that point to them. The last file of each kind is kept, and all remaining messages
// are readable.
func TestRetention_DeletesInBatchesDuringTheDeletionHour(t *testing.T) {
	t.Parallel()
	s, all := storeForRetention(t, Options{ConsumeQueueFileBytes: 20 * 20, IndexSlots: 10, IndexItems: 40}, 16)
	queue := partsOf(s).Queues.Get("t", 0).Dir()
	queueFiles, indexFiles := len(names(t, queue)), len(names(t, layoutOf(s).IndexDir()))
	if n := pass(t, s, at(2, 4)); n != 0 {
		t.Errorf("%d files were deleted after two days, want none", n)
	}
	if expiry := time.Now().Add(72 * hour); expiry.Hour() < 3 || expiry.Hour() > 5 { // no hour is missed
		if n := pass(t, s, expiry); n != 0 {
			t.Errorf("%d files were deleted outside the deletion hour", n)
		}
	}
	for i, want := range []int64{10, 5, 0} {
		if n := pass(t, s, at(4, 4)); n != want {
			t.Errorf("pass %d: %d files were deleted, want %d", i, n, want)
		}
	}
	if logOf(s).MinOffset() != 15*s.Options().CommitLogFileBytes {
		t.Errorf("the log begins at %d", logOf(s).MinOffset())
	}
	if after := len(names(t, queue)); after >= queueFiles || after == 0 {
		t.Errorf("queue has %d files, had %d", after, queueFiles)
	}
	if after := len(names(t, layoutOf(s).IndexDir())); after >= indexFiles || after == 0 {
		t.Errorf("index has %d files, had %d", after, indexFiles)
	}
	left := int64(0)
	for id := range int32(2) {
		first, bodies := queueBodies(t, s, "t", id)
		left += int64(len(bodies))
		if want := int64(len(all)+1-int(id))/2 - int64(len(bodies)); first != want {
			t.Errorf("queue %d begins at %d, want %d", id, first, want)
		}
	}
	var want int64
	for _, p := range all {
		if p.PhysicalOffset >= logOf(s).MinOffset() {
			want++
		}
	}
	if left != want {
		t.Errorf("queues have %d messages, the log %d", left, want)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	verified(t, s)
}

// The active log file is never deleted, not even by DeleteExpired or by force, so its data can
// outlive the retention period
// (conduktor.io/blog/kafka-retention-policies-when-messages-disappear). The file is deleted after
// the next roll.
func TestRetention_KeepsTheActiveFile(t *testing.T) {
	t.Parallel()
	disk := &fakeDisk{percent: 99}
	s, _ := storeForRetention(t, withDiskUsage(Options{
		FileReserved: time.Millisecond, DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85, DiskWarningPercent: 99,
	}, disk.usage), 1)
	if n := pass(t, s, at(4, 4)); n != 0 {
		t.Errorf("%d files were deleted", n)
	}
	if d, err := s.DeleteExpired(); d.Files != 0 || err != nil {
		t.Errorf("DeleteExpired: %+v, %v", d, err)
	}
	if got := scan(t, s); len(got) == 0 || got[0].offset != 0 {
		t.Error("the first message was deleted")
	}
	for logOf(s).LastFileEnd() < 2*s.Options().CommitLogFileBytes {
		put(t, s, newMessage("t", 0, text("roll", 500)))
	}
	dispatched(t, s)
	if n := pass(t, s, at(4, 4)); n != 1 {
		t.Errorf("after the roll %d files were deleted, want 1", n)
	}
}

// A deleted topic whose queues cannot be removed must not make DeleteExpired fail, or make every
// pass clean all queues again.
func TestRetention_ContinuesAfterAFailedTopicDeletion(t *testing.T) {
	disk := newSeam(t)
	o := Options{FileReserved: time.Millisecond}
	o = withSystem(o, disk)
	s, _ := storeForRetention(t, o, 8)
	put(t, s, newMessage("gone", 0, "x"))
	dispatched(t, s)
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpRemove && strings.HasPrefix(path, filepath.Join(layoutOf(s).ConsumeQueueDir(), "gone")) {
			return os.ErrPermission
		}
		return nil
	})
	if err := s.DeleteTopic("gone"); !errors.Is(err, os.ErrPermission) {
		t.Fatalf("delete: %v", err)
	}
	expire(t)
	if d, err := s.DeleteExpired(); err != nil || d.Files == 0 {
		t.Errorf("deleted %+v, %v; want some files", d, err)
	}
	step := func() error { return partsOf(s).Cleaner.RunPass(time.Now()) }
	if err := step(); !errors.Is(err, os.ErrPermission) {
		t.Errorf("the pass returned %v, want the error that prevented the topic's removal", err)
	}
	if partsOf(s).Queues.Get("t", 0).Min() == 0 {
		t.Errorf("the queues were not cleaned up to %d, where the log begins", logOf(s).MinOffset())
	}
	disk.SetRule(nil)
	if err := step(); err != nil {
		t.Errorf("the pass returned %v", err)
	}
	if got := names(t, layoutOf(s).ConsumeQueueDir()); fmt.Sprint(got) != "[t]" {
		t.Errorf("topics with queues: %v, want only t", got)
	}
}

// DeleteExpired deletes expired files at any hour. It keeps unexpired files.
func TestDeleteExpired_RunsAtAnyHour(t *testing.T) {
	s, _ := storeForRetention(t, Options{FileReserved: time.Millisecond}, 15)
	expire(t)
	d, err := s.DeleteExpired()
	if want := (Deleted{Files: 14, Bytes: 14 * s.Options().CommitLogFileBytes}); err != nil || d != want {
		t.Errorf("deleted %+v, %v; want %+v", d, err, want)
	}
	if first, _ := s.QueueBounds("t", 0); first == 0 {
		t.Error("the queue still starts at a deleted message")
	}
	young, _ := storeForRetention(t, Options{}, 5)
	if d, err := young.DeleteExpired(); err != nil || d.Files != 0 {
		t.Errorf("young files: %+v, %v", d, err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.DeleteExpired(); !errors.Is(err, ErrClosing) {
		t.Errorf("closed: %v", err)
	}
}

// A file that was removed from the log is deleted even if munmap fails. It is counted, the failure
// is logged, and later files are deleted too.
func TestRetention_ContinuesAfterAFailedUnmap(t *testing.T) {
	disk, log := newSeam(t), &lines{}
	o := Options{FileReserved: time.Millisecond, Destroy: DestroyBlocking}
	o = withSystem(o, disk)
	o.Logger = log.logger()
	s, _ := storeForRetention(t, o, 5)
	expire(t)
	errUnmap := errors.New("no such mapping")
	disk.Fail(errUnmap, 1, mmaptest.OpUnmap)
	d, err := s.DeleteExpired()
	if want := (Deleted{Files: 4, Bytes: 4 * s.Options().CommitLogFileBytes}); err != nil || d != want {
		t.Errorf("deleted %+v, %v; want %+v", d, err, want)
	}
	said, warned := log.count("commit log file deleted", "expired"), log.count("level=WARN", errUnmap.Error())
	if said != 4 || warned != 1 {
		t.Errorf("%d deletions and %d warnings were logged, want 4 and 1:\n%s", said, warned, log)
	}
}

// In apache/rocketmq#4549 high disk usage caused unbounded deletion of recent, unread data. Here
// forced deletion starts with the oldest file, stops once usage is low enough, can be disabled, and
// logs each file with the reason.
func TestForcedDeletion_IsBoundedAndLogged(t *testing.T) {
	t.Parallel()
	disk := &fakeDisk{percent: 88}
	log := &lines{}
	o := Options{
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
		DiskWarningPercent:       90,
		Destroy:                  DestroyBlocking,
	}
	o = withDiskUsage(o, disk.usage)
	o.Logger = log.logger()
	s, _ := storeForRetention(t, o, 16)
	disk.shrinkTo(s)
	now := time.Now()
	for i := range 3 {
		if _, err := partsOf(s).Cleaner.Step(now); err != nil {
			t.Fatal(err)
		}
		now = now.Add(time.Second)
		if want := int64(i+1) * s.Options().CommitLogFileBytes; logOf(s).MinOffset() != want {
			t.Errorf("the log begins at %d, want %d", logOf(s).MinOffset(), want)
		}
	}
	disk.set(85, nil)
	for range 10 {
		if _, err := partsOf(s).Cleaner.Step(now); err != nil {
			t.Fatal(err)
		}
		now = now.Add(time.Second)
	}
	if got := s.Snapshot(); got.CommitLog.RetiredFiles != 3 || got.Retention.ForcedFiles != 3 {
		t.Errorf("%d files were deleted, %d of them by force; want 3",
			got.CommitLog.RetiredFiles, got.Retention.ForcedFiles)
	}
	if n := log.count("deleted by force", "88 % full", "diskCleanForciblyPercent is 85", "level=WARN"); n != 3 {
		t.Errorf("logged %d times, want 3:\n%s", n, log)
	}
	disk.set(89, nil)
	for i, want := range []int64{4, 0} { // four files cover the excess, and usage does not fall
		now = now.Add(time.Hour)
		if n := pass(t, s, now); n != want {
			t.Errorf("pass %d at 89 %% disk usage: %d files were deleted, want %d", i, n, want)
		}
	}
	o.DiskCleanForciblyPercent = 0
	disk = &fakeDisk{percent: 89}
	s, _ = storeForRetention(t, withDiskUsage(o, disk.usage), 12)
	disk.shrinkTo(s)
	if n := pass(t, s, time.Now()); n != 0 {
		t.Errorf("with forced deletion disabled, %d files were deleted", n)
	}
}

// After a restart, the files of a delay level's queue are mapped on first use. If that fails, the
// store cannot locate the waiting messages, and must not conclude that there are none.
func TestRetention_KeepsDelayedMessagesWhoseQueueCannotBeRead(t *testing.T) {
	o := small(Options{
		DelayLevels:        "1h",
		FileReserved:       time.Millisecond,
		CleanInterval:      never,
		DeleteFileInterval: never,
	})
	s := openByHand(t, scratch(t), o)
	put(t, s, delayedMessage("t", 1, 1, "delivered")) // a queue keeps its first entry in memory
	deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
	for i := range 3 {
		put(t, s, delayedMessage("t", 0, 1, body(i)))
		for end := logOf(s).LastFileEnd(); logOf(s).LastFileEnd() == end; { // one message in each file
			put(t, s, newMessage("other", 0, text("filler", 500)))
		}
	}
	noErrors(t, s.Close())

	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpMap && strings.Contains(path, message.ScheduleTopic) {
			return syscall.ENOMEM
		}
		return nil
	})
	o = withMapper(o, disk)
	o.DeleteFileInterval = time.Millisecond
	s = openByHand(t, dirOf(s), o)
	expire(t)
	if d, err := s.DeleteExpired(); d.Files > 0 {
		t.Errorf("deleted %d files, error %v", d.Files, err)
	}
	disk.SetRule(nil)
	if n := deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli()); n != 3 || len(bodies(t, s, "t", 0)) != 3 {
		t.Errorf("%d of 3 messages were delivered", n)
	}
	if d, err := s.DeleteExpired(); d.Files == 0 || err != nil {
		t.Errorf("after the delivery: deleted %d files, error %v", d.Files, err)
	}
}

// In apache/rocketmq#9006 delayed messages were silently deleted if their delay exceeded the
// retention period. Here their files are kept until delivery. If the disk is too full,
// they are deleted with a warning and counted as lost.
func TestRetention_KeepsOrReportsPendingDelayedMessages(t *testing.T) {
	for name, c := range map[string]struct {
		retention Options
		percent   int
		lost      int64
	}{
		"by age":              {Options{FileReserved: time.Millisecond}, 80, 0},
		"by force, disk full": {Options{}, 86, 2},
	} {
		t.Run(name, func(t *testing.T) {
			var w warnings
			disk := &fakeDisk{percent: 50}
			o := c.retention
			o.DelayLevels = "1h 2h"
			o = withDiskUsage(o, disk.usage)
			o.Logger = w.logger()
			o.DiskMaxUsedPercent = 75
			o.DiskCleanForciblyPercent = 85
			o.DiskWarningPercent = 90
			o.Destroy = DestroyBlocking
			o.CleanInterval, o.DeleteFileInterval = never, time.Millisecond
			s := openStore(t, scratch(t), small(o))
			stopService(s, "clean")
			stopService(s, "schedule")
			put(t, s, delayedMessage("t", 0, 2, "two hours"))
			first := put(t, s, delayedMessage("t", 0, 1, "an hour")) // not due yet
			for i := 0; logOf(s).LastFileEnd() < 5*s.Options().CommitLogFileBytes; i++ {
				put(t, s, newMessage("other", 0, text(body(i), 500)))
			}
			dispatched(t, s)
			expire(t)
			disk.shrinkTo(s)
			disk.set(c.percent, nil)
			gone := pass(t, s, time.Now())
			if lost := s.Snapshot().Retention.LostDelayed; lost != c.lost || (gone > 0) != (c.lost > 0) {
				t.Errorf("%d files deleted, %d delayed messages lost; want %d", gone, lost, c.lost)
			}
			due := time.UnixMilli(first.StoreTimestamp).Add(time.Hour).Format("2006-01-02T15:04")
			if n := w.count("the messages are lost", "messages=2", "firstDue="+due); (n == 1) != (c.lost > 0) {
				t.Errorf("%d warnings of the loss:\n%s", n, w.String())
			}
			kept := s.Snapshot().Retention.KeptFiles
			n := w.count("kept past their retention", "messages=2", "firstDue="+due)
			if (n == 1) != (c.lost == 0) || (kept == 4) != (c.lost == 0) {
				t.Errorf("%d files are kept, and %d warnings report them:\n%s", kept, n, w.String())
			}
			disk.set(80, nil)
			if n := deliverAt(t, s, time.Now().Add(3*time.Hour).UnixMilli()); c.lost == 0 && n != 2 {
				t.Errorf("%d messages delivered, want 2", n)
			}
			if w.count("cannot be delivered") > 0 {
				t.Errorf("the deleted messages were reported again:\n%s", w.String())
			}
			if c.lost == 0 && (pass(t, s, time.Now()) == 0 || s.Snapshot().Retention.KeptFiles > 0) {
				t.Error("the files were kept after their delayed messages were delivered")
			}
		})
	}
}

// If the disk fills up and no file can be deleted, a warning is logged before puts are rejected. It
// is repeated only after usage has fallen and risen again.
func TestRetention_WarnsWhenNothingCanBeDeleted(t *testing.T) {
	t.Parallel()
	disk, log := &fakeDisk{percent: 75}, &lines{}
	o := Options{DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85, DiskWarningPercent: 90}
	o = withDiskUsage(o, disk.usage)
	o.Logger = log.logger()
	s, _ := storeForRetention(t, o, 3)
	for i, c := range []struct{ percent, reports int }{{75, 0}, {80, 1}, {84, 1}, {70, 1}, {76, 2}} {
		disk.set(c.percent, nil)
		if n := pass(t, s, time.Now().Add(time.Duration(i)*time.Hour)); n != 0 {
			t.Fatalf("at %d %% disk usage, %d files were deleted", c.percent, n)
		}
		if n := log.count("the disk is filling up", "diskMaxUsedPercent=75", "level=WARN"); n != c.reports {
			t.Errorf("at %d %%: reported %d times, want %d:\n%s", c.percent, n, c.reports, log)
		}
	}
}

// The expired files of thousands of queues are deleted in batches, not in one burst.
func TestRetention_DeletesQueueFilesInBatches(t *testing.T) {
	o := Options{ConsumeQueueFileBytes: 20, CleanInterval: never, DeleteFileInterval: 100 * time.Millisecond}
	s := openStore(t, scratch(t), small(o))
	stopService(s, "clean")
	const queues = 25
	for i := 0; i < 2*queues || logOf(s).LastFileEnd() < 3*s.Options().CommitLogFileBytes; i++ {
		put(t, s, newMessage("t", int32(i%queues), text(body(i), 500)))
	}
	dispatched(t, s)
	lost := func() (n int) {
		for _, e := range partsOf(s).Queues.All() {
			if names(t, e.Dir())[0] != segment.FileName(0) {
				n++
			}
		}
		return n
	}
	now := at(4, 4)
	pass(t, s, now)
	for _, e := range partsOf(s).Queues.All() {
		if first, _ := s.QueueBounds(e.Topic, e.ID); first == 0 {
			t.Errorf("queue %d still starts at a deleted message", e.ID)
		}
	}
	for done := 0; done < queues; {
		batch := lost() - done
		if batch < 1 || batch > 10 { // on a slow disk, a batch ends early
			t.Fatalf("after %d queues, a batch cleaned %d, want 1 to 10", done, batch)
		}
		done += batch
		now = now.Add(time.Second)
		for range 2 { // the second call falls within the pause
			if _, err := partsOf(s).Cleaner.Step(now); err != nil {
				t.Fatal(err)
			}
		}
	}
	expire(t)
	if _, err := s.DeleteExpired(); err != nil {
		t.Errorf("DeleteExpired: %v", err)
	}
	eventually(t, "the deleted files are freed", func() bool { return partsOf(s).Reaper.Backlog() == 0 })
	if _, err := partsOf(s).Cleaner.Step(now); err != nil || partsOf(s).Cleaner.Idle() == 0 {
		t.Errorf("the cleaner still has work, error %v", err)
	}
}

// In apache/rocketmq#1400 one task both checked disk usage and slowly deleted files, so a full disk
// was noticed too late. Here puts are stopped even while the removal of a file hangs.
func TestDiskWatch_IsNotDelayedBySlowDeletion(t *testing.T) {
	t.Parallel()
	disk := &fakeDisk{percent: 80}
	seam := newSeam(t)
	const size = 16 << 10
	s := openStore(t, scratch(t), seam.options(withDiskUsage(Options{
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
		DiskWarningPercent:       90,
		FileReserved:             time.Millisecond,
		CleanInterval:            2 * time.Millisecond,
		DeleteFileInterval:       time.Millisecond,
		CommitLogFileBytes:       size,
	}, disk.usage)))
	removing, goOn := make(chan struct{}), make(chan struct{})
	var once sync.Once
	seam.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpRemove && filepath.Dir(path) == layoutOf(s).CommitLogDir() {
			once.Do(func() { close(removing) })
			<-goOn
		}
		return nil
	})
	for i := range 200 {
		put(t, s, newMessage("t", 0, text(body(i), 500)))
	}
	<-removing
	disk.set(92, nil)
	eventually(t, "puts must wait", func() bool { return partsOf(s).Admission.MustWait(logOf(s).Appended()) })
	disk.set(50, nil)
	eventually(t, "puts are accepted", func() bool {
		_, err := s.Put(newMessage("t", 0, "x"))
		return err == nil
	})
	close(goOn)
}

// In apache/rocketmq#7283 the log still started at an unreadable file after a failed deletion. Here
// it starts at the first available file, and earlier offsets are not found. The deletion is retried
// after an interval, and the following files are deleted then.
func TestRetention_RetriesAFailedDeletion(t *testing.T) {
	t.Parallel()
	const size = 16 << 10
	seam := newSeam(t)
	o := seam.options(Options{CommitLogFileBytes: size, CleanInterval: never, DeleteFileInterval: time.Millisecond})
	s := openStore(t, scratch(t), o)
	var all []PutResult
	for i := range 150 {
		all = append(all, put(t, s, newMessage("t", 0, text(body(i), 500))))
	}
	dispatched(t, s)
	seam.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpRemove && filepath.Dir(path) == layoutOf(s).CommitLogDir() {
			return os.ErrPermission
		}
		return nil
	})
	now := nextPassAtFour()
	if _, err := partsOf(s).Cleaner.Step(now); !errors.Is(err, os.ErrPermission) {
		t.Fatalf("with a file that cannot be removed: %v", err)
	}
	if logOf(s).MinOffset() != size {
		t.Errorf("the log begins at %d, want %d", logOf(s).MinOffset(), size)
	}
	if _, err := s.At(all[0].PhysicalOffset); !errors.Is(err, ErrNotFound) {
		t.Errorf("read before the start of the log: %v", err)
	}
	if r, err := tryGet(s, "t", 0, 0, 10, nil); err != nil || r.Status != OffsetTooSmall || r.Next <= 0 {
		t.Errorf("get before the start of the log: %+v, %v", r, err)
	}
	seam.SetRule(nil)
	if n := pass(t, s, now.Add(time.Second)); n != 0 {
		t.Errorf("%d files were deleted before the retry was due", n)
	}
	if n := pass(t, s, now.Add(10*time.Minute)); n < 3 {
		t.Errorf("%d files were deleted once the first file could be removed again", n)
	}
	checkNames(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	verified(t, s)
}

// checkNames checks that the log directory holds every file from MinOffset onward, without a gap.
func checkNames(t testing.TB, s *Store) {
	t.Helper()
	base := logOf(s).MinOffset()
	for _, name := range names(t, layoutOf(s).CommitLogDir()) {
		if name != segment.FileName(base) {
			t.Errorf("the directory holds %s, want %s", name, segment.FileName(base))
		}
		base += s.Options().CommitLogFileBytes
	}
}

// In alibaba/rocketmq PR 300 a file that a reader held was never deleted afterwards and blocked the
// deletion of later files. In apache/rocketmq#9371 data was deleted before the minimum offset had
// moved past it.
func TestRetention_IsNotBlockedByAHeldFile(t *testing.T) {
	t.Parallel()
	s, all := storeForRetention(t, Options{}, 6)
	held, err := holdRecord(s, 0)
	if err != nil {
		t.Fatal(err)
	}
	want := string(held.Body)
	now := at(4, 4)
	if n := pass(t, s, now); n != 5 {
		t.Fatalf("%d files were deleted, want all but the last", n)
	}
	checkNames(t, s)
	if got := s.Snapshot().Retention.HeldFiles; got != 1 {
		t.Errorf("%d files are held, want 1", got)
	}
	if string(held.Body) != want {
		t.Errorf("the held body became %.30q", held.Body)
	}
	put(t, s, newMessage("t", 0, "one that is left"))
	dispatched(t, s)
	first, _ := s.QueueBounds("t", 0)
	if r, err := tryGet(s, "t", 0, first, 1, nil); err != nil || r.Status != Found {
		t.Errorf("get at the bound: %v, %v", r.Status, err)
	} else {
		r.Release()
	}
	if _, err := s.At(all[1].PhysicalOffset); !errors.Is(err, ErrNotFound) {
		t.Errorf("read of a deleted record: %v", err)
	}
	held.Release()
	eventually(t, "all deleted files are unmapped", func() bool {
		pass(t, s, now.Add(3*time.Second))
		r := s.Snapshot().Retention
		return r.HeldFiles == 0 && r.ReaperBacklog == 0
	})
}

// With DestroyBlocking, a file that a reader holds blocks deletion, as in RocketMQ. The file and
// all later files are kept until the reader releases it or two minutes have passed.
func TestDestroyBlocking_WaitsForReaders(t *testing.T) {
	t.Parallel()
	for _, patient := range []bool{true, false} {
		s, all := storeForRetention(t, Options{Destroy: DestroyBlocking}, 6)
		held, err := holdRecord(s, 0)
		if err != nil {
			t.Fatal(err)
		}
		want, now := string(held.Body), at(4, 4)
		for range 2 {
			if n := pass(t, s, now); n != 0 || names(t, layoutOf(s).CommitLogDir())[0] != segment.FileName(0) {
				t.Fatalf("%d files were deleted; remaining files: %v", n, names(t, layoutOf(s).CommitLogDir()))
			}
			now = now.Add(10 * time.Second)
		}
		if string(held.Body) != want {
			t.Errorf("the held body became %.30q", held.Body)
		}
		secondFile := s.Options().CommitLogFileBytes
		if _, err := s.At(all[1].PhysicalOffset); !errors.Is(err, ErrNotFound) || logOf(s).MinOffset() != secondFile {
			t.Errorf("a new reader: %v, of a log that begins at %d", err, logOf(s).MinOffset())
		}
		if patient {
			held.Release()
		} else {
			now = now.Add(2 * time.Minute)
		}
		if n := pass(t, s, now); n != 5 {
			t.Errorf("%d more files were deleted, want all but the last", n)
		}
		if !patient && string(held.Body) != want {
			t.Errorf("after the deletion, the held body became %.30q", held.Body)
		}
		held.Release()
		if r := s.Snapshot().Retention; r.ReaperBacklog != 0 {
			t.Errorf("the pass left %d files to the reaper", r.ReaperBacklog)
		}
		checkNames(t, s)
	}
}

// The store is closed while readers hold its first log file. The queues no longer point to its
// messages, so it must not stay on disk.
func TestClose_DeletesAFileHeldByReaders(t *testing.T) {
	t.Parallel()
	o := Options{ConsumeQueueFileBytes: 20, Destroy: DestroyBlocking}
	s, _ := storeForRetention(t, o, 6)
	held, err := holdRecord(s, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	pass(t, s, at(4, 4))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	verified(t, s)
	if first := names(t, layoutOf(s).CommitLogDir())[0]; first == segment.FileName(0) {
		t.Errorf("the deleted file is still on disk")
	}
}

// If readers delay the deletion of a file, its delayed messages are already unreachable and are
// reported as lost immediately.
func TestRetention_ReportsDelayedMessagesInAHeldFile(t *testing.T) {
	var w warnings
	o := Options{
		DelayLevels:              "1h",
		Logger:                   w.logger(),
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
		DiskWarningPercent:       90,
		Destroy:                  DestroyBlocking,
	}
	disk := &fakeDisk{percent: 50}
	o = withDiskUsage(o, disk.usage)
	o.CleanInterval, o.DeleteFileInterval = never, time.Millisecond
	s := openStore(t, scratch(t), small(o))
	stopService(s, "clean")
	waits := put(t, s, delayedMessage("t", 0, 1, "an hour"))
	for i := 0; logOf(s).LastFileEnd() < 3*s.Options().CommitLogFileBytes; i++ {
		put(t, s, newMessage("other", 0, text(body(i), 500)))
	}
	dispatched(t, s)
	expire(t)
	disk.shrinkTo(s)
	disk.set(86, nil)
	held, err := holdRecord(s, waits.PhysicalOffset)
	if err != nil {
		t.Fatal(err)
	}
	now := at(1, 4)
	for _, files := range []int64{0, 0, 1} {
		if files > 0 {
			held.Release()
		}
		if n := pass(t, s, now); n != files {
			t.Errorf("%d files were deleted, want %d", n, files)
		}
		lost := s.Snapshot().Retention.LostDelayed
		if lost != 1 || w.count("the messages are lost", "messages=1") != 1 {
			t.Errorf("%d delayed messages are lost, want 1:\n%s", lost, w.String())
		}
		now = now.Add(10 * time.Second)
	}
}

// In apache/rocketmq#8753 the minimum offset of a queue did not advance when all its log files had
// been deleted.
func TestRetention_LeavesAnExpiredQueueEmpty(t *testing.T) {
	t.Parallel()
	const size = 100 << 10
	o := small(Options{CommitLogFileBytes: size, CleanInterval: never, DeleteFileInterval: time.Millisecond})
	s := openStore(t, scratch(t), o)
	for topic := range 3 {
		for i := range 1000 {
			put(t, s, newMessage(fmt.Sprint("topic", topic), int32(i%4), text(body(i), 100)))
		}
	}
	dispatched(t, s)
	pass(t, s, at(4, 4))
	if min := logOf(s).MinOffset(); min != logOf(s).LastFileEnd()-size {
		t.Fatalf("the log begins at %d of %d", min, logOf(s).LastFileEnd())
	}
	left := 0
	for topic := range 3 {
		for id := range int32(4) {
			first, bodies := queueBodies(t, s, fmt.Sprint("topic", topic), id)
			if first+int64(len(bodies)) != 250 {
				t.Errorf("topic %d queue %d: [%d, +%d), want up to 250", topic, id, first, len(bodies))
			}
			if topic == 0 && len(bodies) != 0 {
				t.Errorf("queue %d of the expired topic begins at %d, want 250", id, first)
			}
			left += len(bodies)
		}
	}
	if got := len(scan(t, s)); got != left || left == 0 {
		t.Errorf("queues have %d messages, the log %d", left, got)
	}
}

// Records are never deleted before they are dispatched and durable, however small MaxLogBytes is.
func TestRetention_WaitsForDispatchAndFlush(t *testing.T) {
	t.Parallel()
	const size = 16 << 10
	seam := newSeam(t)
	s := openStore(t, scratch(t), seam.options(Options{
		CommitLogFileBytes: size, FlushInterval: never,
		MaxLogBytes: 2 * size, DeleteFileInterval: time.Millisecond, CleanInterval: time.Millisecond,
	}))
	for i := range 150 {
		put(t, s, newMessage("t", 0, text(body(i), 500)))
		if first := logOf(s).MinOffset(); first > min(logOf(s).Flushed(), s.Dispatched()) {
			t.Fatalf("the log begins at %d, but is durable up to %d and dispatched up to %d",
				first, logOf(s).Flushed(), s.Dispatched())
		}
	}
	withinLimit := func() bool { return logOf(s).Appended()-logOf(s).MinOffset() <= 5*size/2 }
	eventually(t, "the log meets its limit", withinLimit)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	verified(t, s)
}
