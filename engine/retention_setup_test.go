package engine

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"time"

	"commitlab/engine/message"
)

const hour = time.Hour

// aged is the directory of a closed store, its records stored four days ago.
func aged(t testing.TB, o Options) (dir string) {
	t.Helper()
	var messages []*message.Message
	for i := range 150 {
		messages = append(messages, newMessage("t", 0, text(body(i), 500)))
	}
	dir, records := written(t, o, false, messages...)
	const storeTimeAt = 56 // in a record
	for _, r := range records {
		patch(t, dir, o.CommitLogFileBytes, r.offset+storeTimeAt, func(b []byte) {
			binary.BigEndian.PutUint64(b, uint64(time.Now().Add(-96*time.Hour).UnixMilli()))
		})
	}
	return dir
}

// A clock that was years ahead when the store was opened made all files go. What has
// expired only by the time that the store was not open stays for an hour, unless the
// disk is so full that Open might fail.
func TestRetention_DistrustsTheClockForAnHourAfterOpen(t *testing.T) {
	disk := &fakeDisk{percent: 80}
	o := logOnly(Options{
		diskUsage:                disk.usage,
		DiskMaxUsedPercent:       75,
		DiskCleanForciblyPercent: 85,
		DiskWarningPercent:       90,
		DisableCleanFileForcibly: true,
		CleanInterval:            never,
		DeleteFileInterval:       time.Millisecond,
	})
	s := openStore(t, aged(t, o), o)
	if d, err := s.DeleteExpired(); err != nil || d.Files != 0 || s.log.Min() != 0 {
		t.Errorf("after Open: %+v went by hand, %v; the log begins at %d", d, err, s.log.Min())
	}
	now := time.Now()
	if n := pass(t, s, now.Add(30*time.Minute)); n != 0 {
		t.Errorf("half an hour later %d files went", n)
	}
	if n := pass(t, s, now.Add(61*time.Minute)); n < 4 || s.log.End()-s.log.Min() != o.CommitLogFileBytes {
		t.Errorf("an hour later %d files went, the log has %d bytes", n, s.log.End()-s.log.Min())
	}
	disk.set(75, nil)
	full := aged(t, o)
	disk.set(88, nil)
	if s := openStore(t, full, o); s.log.Min() == 0 {
		t.Error("on a full disk nothing went")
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
