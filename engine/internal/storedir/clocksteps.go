package storedir

import "slices"

// clockStepsFile is the format of config/clockSteps.json, which RocketMQ ignores.
type clockStepsFile struct {
	Offsets []int64 `json:"offsets"`
}

// ClockSteps returns the path of the file that lists the log offsets at which the clock was set
// back.
func (l Layout) ClockSteps() string { return l.config("clockSteps.json") }

// LoadClockSteps returns, in ascending order, the log offsets of the records whose store time is
// earlier than that of the preceding record. A missing file gives an empty list.
func (l Layout) LoadClockSteps() ([]int64, error) {
	var f clockStepsFile
	if err := loadJSON(l.ClockSteps(), &f); err != nil {
		return nil, err
	}
	slices.Sort(f.Offsets)
	return f.Offsets, nil
}

// SaveClockSteps durably replaces the list of log offsets at which the store time decreases. An
// empty list removes the file.
func (l Layout) SaveClockSteps(offsets []int64) error {
	if len(offsets) == 0 {
		return removeIfThere(l.ClockSteps())
	}
	return l.saveJSON(l.ClockSteps(), clockStepsFile{offsets})
}
