package storedir

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"slices"

	"commitlab/engine/internal/consumequeue"
)

// RocketMQ 5 stores a timer message in queue 0 of timerTopic and then appends an entry for it
// to the directory timerlog. config/timercheck records the progress.
const timerTopic = "rmq_sys_wheel_timer"

// timerProgress is the beginning of config/timercheck, big-endian.
type timerProgress struct {
	DeliveredMs int64 // timers before this time were delivered, epoch ms
	_           int64
	Entered     int64 // messages before this queue offset have their entry
}

// An entry of timerlog has timerEntryBytes. Its timer is due at the sum of the epoch ms (8 bytes) at
// timerWrittenAt and the ms (4 bytes) at timerDelayAt.
const (
	timerEntryBytes = 52
	timerWrittenAt  = 16
	timerDelayAt    = 24
)

// pendingTimer returns the file that shows an undelivered timer message, or "". This store would
// not deliver the message, and its retention could delete it: only a running broker copies such
// messages forward before their log file expires.
func (l Layout) pendingTimer(string) (string, error) {
	files, err := listNumbered(filepath.Join(l.ConsumeQueue(), timerTopic, "0"))
	if err != nil || len(files) == 0 {
		return "", err
	}
	check, err := os.ReadFile(l.config("timercheck"))
	if unlessMissing(err) != nil {
		return "", err
	}
	var progress timerProgress
	_, _ = binary.Decode(check, binary.BigEndian, &progress) // a missing or short file claims nothing
	for _, f := range files {
		n, _, err := f.lastEntry()
		if err != nil {
			return "", err
		}
		if n > 0 && f.base/consumequeue.EntryBytes+n > progress.Entered {
			return f.path, nil
		}
	}
	if files, err = listNumbered(l.at("timerlog")); err != nil {
		return "", err
	}
	for _, f := range slices.Backward(files) {
		if due, err := f.dueFrom(progress.DeliveredMs); due || err != nil {
			return f.path, err
		}
	}
	return "", nil
}

// dueFrom reports whether a file of timerlog has a timer that is due at or after a time.
func (f numbered) dueFrom(ms int64) (bool, error) {
	file, err := os.Open(f.path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	r, entry := bufio.NewReaderSize(file, 1<<20), make([]byte, timerEntryBytes)
	for range f.size / timerEntryBytes {
		if _, err := io.ReadFull(r, entry); err != nil {
			return false, err
		}
		written, delay := int64(binary.BigEndian.Uint64(entry[timerWrittenAt:])), int32(binary.BigEndian.Uint32(entry[timerDelayAt:]))
		if written > 0 && written+int64(delay) >= ms {
			return true, nil
		}
	}
	return false, nil
}
