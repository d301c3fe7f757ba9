package storedir

import "errors"

// The file config/options.json, which RocketMQ ignores, holds the RememberedOptions. It is absent if
// they are all zero.
const optionsFile = "options.json"

// RememberedOptions are the values that programs have given to the engine options of the same names.
// Zero stands for the default.
type RememberedOptions struct {
	DelayLevels        string `json:"delayLevels,omitempty"`
	DeleteWhen         string `json:"deleteWhen,omitempty"`
	DiskMaxUsedPercent int    `json:"diskMaxUsedPercent,omitempty"`

	ConsumeQueueExt bool `json:"consumeQueueExt,omitempty"`
	DisableIndex    bool `json:"disableIndex,omitempty"`
	IndexTags       bool `json:"indexTags,omitempty"`
	Replicated      bool `json:"replicated,omitempty"` // counts only if the checkpoint is lost

	// These sizes count only while no file shows them.
	CommitLogFileBytes       int64 `json:"commitLogFileBytes,omitempty"`
	ConsumeQueueFileBytes    int64 `json:"consumeQueueFileBytes,omitempty"`
	ConsumeQueueExtFileBytes int64 `json:"consumeQueueExtFileBytes,omitempty"`
	IndexSlots               int   `json:"indexSlots,omitempty"`
	IndexItems               int   `json:"indexItems,omitempty"`
}

// LoadOptions returns the remembered options.
func (l Layout) LoadOptions() (o RememberedOptions, err error) {
	if err := loadJSON(l.configFile(optionsFile), &o); err != nil {
		return RememberedOptions{}, withRemedy(err, "the next Open uses the default for each option that it does not set, such as delayLevels")
	}
	return o, nil
}

// SaveOptions durably replaces the remembered options.
func (l Layout) SaveOptions(o RememberedOptions) error {
	if o == (RememberedOptions{}) {
		return removeIfExists(l.configFile(optionsFile))
	}
	return l.saveJSON(l.configFile(optionsFile), o)
}

// ForgetOptions durably removes the remembered options and the retention time. It needs no free space.
func (l Layout) ForgetOptions() error {
	return errors.Join(l.SaveRetention(0), l.SaveOptions(RememberedOptions{}))
}
