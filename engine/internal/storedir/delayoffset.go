package storedir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"

	"commitlab/engine/fsutil"
)

// DelayOffsets records the delivery progress of delayed messages. It maps each delay level,
// starting at 1, to the queue offset of the first undelivered message.
type DelayOffsets map[int]int64

// delayOffsetFile is the format of config/delayOffset.json. DataVersion counts the saves, and
// RocketMQ compares it between a master and its replicas.
type delayOffsetFile struct {
	DataVersion struct {
		Counter      int64 `json:"counter"`
		StateVersion int64 `json:"stateVersion"`
		TimestampMs  int64 `json:"timestamp"`
	} `json:"dataVersion"`
	OffsetTable DelayOffsets `json:"offsetTable"`
}

// DelayOffset returns the path of the file that records the delivery progress of delayed messages.
func (l Layout) DelayOffset() string { return l.config("delayOffset.json") }

// unquotedKey matches an unquoted numeric object key, which is invalid JSON but is written by
// RocketMQ's JSON library.
var unquotedKey = regexp.MustCompile(`([{,]\s*)(-?\d+)(\s*:)`)

// LoadDelayOffsets reads the delivery progress of delayed messages. If the file cannot be read or
// parsed, it uses the backup (.bak). If neither file exists, the result is empty. It accepts the
// unquoted numeric keys that RocketMQ may write.
func (l Layout) LoadDelayOffsets() (DelayOffsets, error) {
	path := l.DelayOffset()
	offsets, err := loadDelayOffsets(path)
	if err == nil {
		return offsets, nil
	}
	backup, backupErr := loadDelayOffsets(path + ".bak")
	switch {
	case backupErr == nil:
		return backup, nil
	case errors.Is(err, fs.ErrNotExist) && errors.Is(backupErr, fs.ErrNotExist):
		return DelayOffsets{}, nil
	}
	return nil, fmt.Errorf("load the delivery progress of delayed messages: %w; the backup also failed to load: %w", err, backupErr)
}

func loadDelayOffsets(path string) (DelayOffsets, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parseDelayOffsets(path, b)
}

func parseDelayOffsets(path string, b []byte) (DelayOffsets, error) {
	var f delayOffsetFile
	b = bytes.TrimPrefix(b, []byte("\ufeff")) // an editor may have added a byte order mark
	if err := json.Unmarshal(unquotedKey.ReplaceAll(b, []byte(`$1"$2"$3`)), &f); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if f.OffsetTable == nil {
		return nil, fmt.Errorf("%s: the offsetTable field is missing", path)
	}
	return f.OffsetTable, nil
}

// SaveDelayOffsets durably replaces the delivery progress and keeps the previous file as a backup
// (.bak), unless it is corrupt. counter is the number of saves so far, and nowMs is the current
// Unix time in milliseconds.
func (l Layout) SaveDelayOffsets(o DelayOffsets, counter, nowMs int64) error {
	path := l.DelayOffset()
	old, err := os.ReadFile(path)
	if _, corrupt := parseDelayOffsets(path, old); err == nil && corrupt == nil {
		err = fsutil.ReplaceFile(path+".bak", old)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("back up %s: %w", path, err)
	}
	f := delayOffsetFile{OffsetTable: o}
	f.DataVersion.Counter, f.DataVersion.TimestampMs = counter, nowMs
	return l.saveJSON(path, f)
}
