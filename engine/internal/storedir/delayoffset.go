package storedir

import (
	"errors"
	"fmt"
	"io/fs"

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

// DelayOffsetsPath returns the path of the file that records the delivery progress of delayed
// messages.
func (l Layout) DelayOffsetsPath() string { return l.configFile("delayOffset.json") }

// LoadDelayOffsets reads the delivery progress of delayed messages. If the file cannot be read or
// parsed, it uses the backup (.bak). If neither file exists, the result is empty.
func (l Layout) LoadDelayOffsets() (DelayOffsets, error) {
	offsets, err := loadOffsetTable(l.DelayOffsetsPath())
	if err != nil {
		return nil, fmt.Errorf("load the delivery progress of delayed messages: %w; if the file is corrupt, "+
			"restore it or remove it and its backup, in which case delayed messages may be delivered twice", err)
	}
	return offsets, nil
}

// SaveDelayOffsets durably replaces the delivery progress. If the previous file is valid, it is
// kept as a backup (.bak). counter is the number of saves so far, and nowMs is the current Unix
// time in milliseconds.
func (l Layout) SaveDelayOffsets(offsets DelayOffsets, counter, nowMs int64) error {
	path := l.DelayOffsetsPath()
	err := l.backUpDelayOffsets(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // the first save has no previous file
		return fmt.Errorf("back up %s: %w", path, err)
	}
	f := delayOffsetFile{OffsetTable: offsets}
	f.DataVersion.Counter = counter
	f.DataVersion.TimestampMs = nowMs
	return l.saveJSON(path, f)
}

// backUpDelayOffsets copies the file at path to its backup (.bak), unless the file is corrupt.
func (l Layout) backUpDelayOffsets(path string) error {
	content, err := fsutil.ReadFile(path)
	if err != nil {
		return err
	}
	if _, err := parseOffsetTable(path, content); err != nil {
		return nil // keep the older backup, which may be the only valid copy
	}
	return l.replaceFile(path+".bak", content)
}
