package storedir

import "slices"

// clockStepsFile is config/clockSteps.json. RocketMQ ignores it.
type clockStepsFile struct {
	Offsets []int64 `json:"offsets"`
}

// ClockSteps is the path of the list of places where the clock was set back.
func (l Layout) ClockSteps() string { return l.config("clockSteps.json") }

// LoadClockSteps returns the log offsets, ascending, of the records that have an earlier store time
// than the record before them. Without the file there are none.
func (l Layout) LoadClockSteps() ([]int64, error) {
	var f clockStepsFile
	if err := loadJSON(l.ClockSteps(), &f); err != nil {
		return nil, err
	}
	slices.Sort(f.Offsets)
	return f.Offsets, nil
}

// SaveClockSteps replaces the list durably. An empty list removes the file.
func (l Layout) SaveClockSteps(offsets []int64) error {
	if len(offsets) == 0 {
		return removeIfThere(l.ClockSteps())
	}
	return l.saveJSON(l.ClockSteps(), clockStepsFile{offsets})
}
