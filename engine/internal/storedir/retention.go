package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"commitlab/engine/fsutil"
)

// The file config/retention.json, which RocketMQ ignores, holds the retention time that the owner of
// the store has chosen.
const retentionFile = "retention.json"

type savedRetention struct {
	FileReserved string `json:"fileReserved"` // such as "720h0m0s"
	// Release 0.8 sets Assumed after RocketMQ has had the directory. The time then does not count.
	Assumed bool `json:"assumed,omitempty"`
}

// LoadRetention returns the saved retention time, or 0 if there is none.
func (l Layout) LoadRetention() (time.Duration, error) {
	const consequence = "the store remembers no retention time until it is opened with the option fileReserved"
	path := l.configFile(retentionFile)
	if _, err := fsutil.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	var saved savedRetention
	if err := loadJSON(path, &saved); err != nil {
		return 0, withRemedy(err, consequence)
	}
	reserved, err := time.ParseDuration(saved.FileReserved)
	if err != nil || reserved <= 0 {
		return 0, withRemedy(fmt.Errorf("load %s: %q is not a retention time", path, saved.FileReserved), consequence)
	}
	if saved.Assumed {
		return 0, nil
	}
	return reserved, nil
}

// SaveRetention durably replaces the saved retention time. 0 removes the file.
func (l Layout) SaveRetention(reserved time.Duration) error {
	if reserved == 0 {
		return removeIfExists(l.configFile(retentionFile))
	}
	return l.saveJSON(l.configFile(retentionFile), savedRetention{FileReserved: reserved.String()})
}
