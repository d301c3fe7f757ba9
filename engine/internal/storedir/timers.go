package storedir

import (
	"bufio"
	"encoding/binary"
	"io"
	"path/filepath"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// RocketMQ 5 first stores a timer message in queue 0 of message.TimerTopic. It then adds an entry
// for the message to the timerlog directory and records its progress in config/timercheck.

// timerProgress holds the first fields of config/timercheck, which are big-endian.
type timerProgress struct {
	DeliveredMs int64 // timers before this Unix time in milliseconds have been delivered
	_           int64
	Entered     int64 // messages below this queue offset have a timerlog entry
}

// Layout of a timerlog entry. The timer's delivery time is the 8-byte Unix time at timerWrittenAt
// plus the 4-byte delay at timerDelayAt, both in milliseconds.
const (
	timerEntryBytes = 52
	timerWrittenAt  = 16
	timerDelayAt    = 24
)

// pendingTimer looks for a RocketMQ 5 timer message that has not been delivered. It returns the
// path of a file that refers to one, or "" if there is none. This store would never deliver such a
// message, and would delete it when its log file expires.
func (l Layout) pendingTimer(string) (string, error) {
	files, err := listNumbered(filepath.Join(l.ConsumeQueue(), message.TimerTopic, "0"))
	if err != nil || len(files) == 0 {
		return "", err
	}
	progress, err := l.readTimerProgress()
	if err != nil {
		return "", err
	}
	for _, f := range files {
		n, _, err := f.lastEntry()
		if err != nil {
			return "", err
		}
		queueEnd := f.base/consumequeue.EntryBytes + n
		if n > 0 && queueEnd > progress.Entered {
			return f.path, nil
		}
	}
	return l.dueTimer(progress)
}

// DeliveredTimers returns an offset in the queue of timer messages below which RocketMQ 5 has
// delivered every message. It returns 0 if any timer in the timerlog is pending.
func (l Layout) DeliveredTimers() (int64, error) {
	progress, err := l.readTimerProgress()
	if err != nil {
		return 0, err
	}
	if path, err := l.dueTimer(progress); path != "" || err != nil {
		return 0, err
	}
	return progress.Entered, nil
}

// readTimerProgress reads config/timercheck.
func (l Layout) readTimerProgress() (progress timerProgress, err error) {
	check, err := fsutil.ReadFile(l.config("timercheck"))
	if unlessMissing(err) != nil {
		return progress, err
	}
	// A missing or short file means no progress.
	_, _ = binary.Decode(check, binary.BigEndian, &progress)
	return progress, nil
}

// dueTimer returns the path of a timerlog file with a timer that has not been delivered, or "".
func (l Layout) dueTimer(progress timerProgress) (string, error) {
	files, err := listNumbered(l.at("timerlog"))
	if err != nil {
		return "", err
	}
	for _, f := range slices.Backward(files) {
		if due, err := f.dueFrom(progress.DeliveredMs); due || err != nil {
			return f.path, err
		}
	}
	return "", nil
}

// dueFrom reports whether a timerlog file has a timer that is due at or after the Unix time ms.
func (f numberedFile) dueFrom(ms int64) (bool, error) {
	file, err := fsutil.Open(f.path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	r := bufio.NewReaderSize(file, scanBufferBytes)
	entry := make([]byte, timerEntryBytes)
	for range f.size / timerEntryBytes {
		if _, err := io.ReadFull(r, entry); err != nil {
			return false, err
		}
		written := int64(binary.BigEndian.Uint64(entry[timerWrittenAt:]))
		delay := int32(binary.BigEndian.Uint32(entry[timerDelayAt:]))
		if written > 0 && written+int64(delay) >= ms {
			return true, nil
		}
	}
	return false, nil
}
