package storedir

import "slices"

// clockJumpsFile is the format of config/clockSteps.json, which RocketMQ ignores.
type clockJumpsFile struct {
	Offsets []int64 `json:"offsets"`
}

// ClockJumpsPath returns the path of the file that lists the log offsets at which the clock was set
// back.
func (l Layout) ClockJumpsPath() string { return l.configFile("clockSteps.json") }

// LoadClockJumps returns, in ascending order, the log offsets of the records whose store time is
// earlier than that of the preceding record. A missing file gives an empty list.
func (l Layout) LoadClockJumps() ([]int64, error) {
	var f clockJumpsFile
	if err := loadJSON(l.ClockJumpsPath(), &f); err != nil {
		return nil, err
	}
	slices.Sort(f.Offsets)
	return f.Offsets, nil
}

// SaveClockJumps durably replaces the list of log offsets at which the store time decreases. An
// empty list removes the file.
func (l Layout) SaveClockJumps(offsets []int64) error {
	if len(offsets) == 0 {
		return removeIfExists(l.ClockJumpsPath())
	}
	return l.saveJSON(l.ClockJumpsPath(), clockJumpsFile{offsets})
}
