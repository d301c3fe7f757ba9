package scenario

import (
	"errors"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

const hour = time.Hour

// aged returns the directory of a closed store whose records are four days old.
func aged(t testing.TB, o Options) (dir string) {
	t.Helper()
	var messages []*message.Message
	for i := range 150 {
		messages = append(messages, newMessage("t", 0, text(body(i), 500)))
	}
	dir, records := written(t, o, false, messages...)
	for _, r := range records {
		storedAt(t, dir, o.CommitLogFileBytes, r.offset, time.Now().Add(-96*time.Hour).UnixMilli())
	}
	return dir
}

// A clock that is years ahead at Open must not make all files expire. Files that expired only while
// the store was closed are kept for an hour, even on a full disk, unless deletion is forced.
func TestRetention_DistrustsTheClockForAnHourAfterOpen(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	disk := &fakeDisk{percent: 80}
	o := small(withDiskUsage(Options{
		DiskMaxUsedPercent: 75,
		CleanInterval:      never,
		DeleteFileInterval: time.Millisecond,
	}, disk.usage))
	s := openStore(t, aged(t, o), o)
	if d, err := s.DeleteExpired(); err != nil || d.Files != 0 || logOf(s).MinOffset() != 0 {
		t.Errorf("after Open: DeleteExpired returned %+v, %v; the log begins at %d", d, err, logOf(s).MinOffset())
	}
	now := time.Now()
	if n := pass(t, s, now.Add(30*time.Minute)); n != 0 {
		t.Errorf("after half an hour, %d files were deleted", n)
	}
	deletedFiles := pass(t, s, now.Add(61*time.Minute))
	if logBytes := logOf(s).LastFileEnd() - logOf(s).MinOffset(); deletedFiles < 4 || logBytes != o.CommitLogFileBytes {
		t.Errorf("after an hour, %d files were deleted and the log has %d bytes", deletedFiles, logBytes)
	}
	disk.set(75, nil)
	full := aged(t, o)
	disk.set(91, nil)
	s = openUnaudited(t, full, o, "it is opened again")
	if logOf(s).MinOffset() != 0 {
		t.Error("a file was deleted on a full disk")
	}
	noErrors(t, s.Close())
	o.DiskCleanForciblyPercent = 85
	if s := openStore(t, full, o); logOf(s).MinOffset() == 0 {
		t.Error("no file was deleted by force on a full disk")
	}
}

// A store that was closed for a while is no sign of a wrong clock. The hour of distrust is logged
// only if it keeps a file.
func TestRetention_MentionsTheClockOnlyIfItKeepsAFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for reserved, want := range map[time.Duration]int{72 * time.Hour: 1, 200 * time.Hour: 0} {
		var log lines
		o := small(Options{FileReserved: reserved, CleanInterval: never})
		dir := aged(t, o)
		o.Logger = log.logger()
		s := openStore(t, dir, o)
		for range 2 {
			if d, err := s.DeleteExpired(); err != nil || d.Files != 0 {
				t.Fatalf("DeleteExpired returned %+v, %v", d, err)
			}
		}
		if got := log.count("untilThen"); got != want {
			t.Errorf("fileReserved %v: %d messages about the clock, want %d:\n%s", reserved, got, want, log.String())
		}
	}
}

// In RocketMQ an invalid deleteWhen stops all cleaning, even on a full disk.
func TestOpen_RejectsInvalidDeletionHours(t *testing.T) {
	var o Options
	o.DeleteWhen = "03:04:05"
	if _, err := Open(t.TempDir(), o); !errors.Is(err, ErrOption) || !strings.Contains(err.Error(), "deleteWhen") {
		t.Errorf("got %v, want ErrOption for deleteWhen", err)
	}
}
