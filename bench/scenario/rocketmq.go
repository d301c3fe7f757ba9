package scenario

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"commitlab/engine"
)

// A translation describes how to convert one RocketMQ setting into engine options.
type translation struct {
	option string // the option that models the setting
	unit   string // of RocketMQ's numbers, if the option is a duration
	// choices maps RocketMQ's values to those of the option. It is nil if they are the same.
	choices map[string]string
	// also, if not nil, sets the additional options that depend on a boolean setting.
	also func(o *engine.Options, on bool)
}

// rocketMQSettings lists, by name, the settings of RocketMQ 4.9 and 5 that have an equivalent
// engine option.
var rocketMQSettings = map[string]translation{
	"mappedFileSizeCommitLog":        {option: "commitLogFileBytes"},
	"maxMessageSize":                 {option: "maxBodyBytes"},
	"enabledAppendPropCRC":           {option: "appendCRC"},
	"useReentrantLockWhenPutMessage": {option: "appendLock", choices: map[string]string{"true": "mutex", "false": "spin"}},
	"osPageCacheBusyTimeOutMills":    {option: "pageCacheBusyTimeout", unit: "ms"},

	"flushDiskType":                  {option: "flush", choices: map[string]string{"ASYNC_FLUSH": "async", "SYNC_FLUSH": "sync"}},
	"flushIntervalCommitLog":         {option: "flushInterval", unit: "ms"},
	"flushCommitLogLeastPages":       {option: "flushLeastPages"},
	"flushCommitLogThoroughInterval": {option: "flushThoroughInterval", unit: "ms"},
	"syncFlushTimeout":               {option: "syncFlushTimeout", unit: "ms"},

	"transientStorePoolEnable": {option: "syncPath", choices: map[string]string{"true": "pwrite", "false": "msync"}, also: setPool},
	"transientStorePoolSize":   {option: "transientBuffers"},
	"commitIntervalCommitLog":  {option: "commitInterval", unit: "ms"},
	"wakeCommitWhenPutMessage": {option: "wakeCommit"},
	"warmMapedFileEnable":      {option: "warmUp", also: setWarm},
	"dataReadAheadEnable":      {option: "advise", choices: map[string]string{"true": "normal", "false": "random"}},

	"mappedFileSizeConsumeQueue":        {option: "consumeQueueFileBytes"},
	"enableConsumeQueueExt":             {option: "consumeQueueExt"},
	"mappedFileSizeConsumeQueueExt":     {option: "consumeQueueExtFileBytes"},
	"flushIntervalConsumeQueue":         {option: "flushIntervalConsumeQueue", unit: "ms"},
	"flushConsumeQueueThoroughInterval": {option: "flushConsumeQueueThoroughInterval", unit: "ms"},
	"messageDelayLevel":                 {option: "delayLevels"},

	"messageIndexEnable": {option: "index"},
	"maxHashSlotNum":     {option: "indexSlots"},
	"maxIndexNum":        {option: "indexItems"},
	"maxMsgsNumBatch":    {option: "maxQueryMessages"},

	"fileReservedTime":                 {option: "fileReserved", unit: "h"},
	"deleteWhen":                       {option: "deleteWhen"},
	"diskMaxUsedSpaceRatio":            {option: "diskMaxUsedPercent"},
	"diskSpaceCleanForciblyRatio":      {option: "diskCleanForciblyPercent"},
	"diskSpaceWarningLevelRatio":       {option: "diskWarningPercent"},
	"cleanFileForciblyEnable":          {option: "cleanFileForcibly"},
	"cleanResourceInterval":            {option: "cleanInterval", unit: "ms"},
	"deleteCommitLogFilesInterval":     {option: "deleteFileInterval", unit: "ms"},
	"destroyMapedFileIntervalForcibly": {option: "destroyForceAfter", unit: "ms"},

	"messageIndexSafe":  {option: "messageIndexSafe"},
	"checkCRCOnRecover": {option: "recoverCRC"},
}

// setPool sets the engine options that depend on the RocketMQ setting transientStorePoolEnable. If
// the setting is on, the engine's write buffers are configured like RocketMQ's transient pool,
// which has five buffers of 1 GiB by default. If the setting is off, the options
// TransientBufferBytes, WarmTransientBuffers and WakeCommit are reset to their defaults.
func setPool(o *engine.Options, on bool) {
	o.WarmTransientBuffers, o.WakeCommit, o.TransientBufferBytes = on, on, 0
	if on {
		o.TransientBuffers, o.TransientBufferBytes = cmp.Or(o.TransientBuffers, 5), 1<<30
	}
}

// setWarm sets the engine options that depend on the RocketMQ setting warmMapedFileEnable. With
// that setting, RocketMQ also calls mlock and madvise(MADV_WILLNEED) for each new file, so setWarm
// enables or disables both calls in the engine. If the option advise is set to random, it keeps
// that value.
func setWarm(o *engine.Options, on bool) {
	o.MemoryLock = on
	if on && o.Advise != engine.AdviseRandom {
		o.Advise = engine.AdviseWillNeed
	} else if !on && o.Advise == engine.AdviseWillNeed {
		o.Advise = engine.AdviseNormal
	}
}

// Models reports whether [Options.Set] accepts the RocketMQ setting with the given name.
func Models(setting string) bool { return rocketMQSettings[setting].option != "" }

// apply sets the options that correspond to the RocketMQ setting name=value.
func (t translation) apply(o *Options, name, value string) error {
	own := value
	switch n, err := strconv.ParseInt(value, 10, 64); {
	case t.choices != nil:
		if own = t.choices[value]; own == "" {
			return badValue(name, value, strings.Join(slices.Sorted(maps.Keys(t.choices)), " or "))
		}
	case err == nil && n == 0 && name != "deleteWhen": // the engine would use its default instead
		return badValue(name, value, "a value other than 0")
	case err == nil:
		own += t.unit
	}
	if err := o.setOption(t.option, own); err != nil {
		return fmt.Errorf("%s=%s: %w", name, value, err)
	}
	if t.also != nil {
		t.also(&o.Options, value == "true" || value == "on")
	}
	return nil
}

// rocketMQSetting returns the name of the RocketMQ setting that corresponds to an engine option, or
// "" if there is no such setting. If the setting is a duration, it also returns RocketMQ's unit.
func rocketMQSetting(option string) (name, unit string) {
	for name, t := range rocketMQSettings {
		if t.option == option {
			return name, t.unit
		}
	}
	return "", ""
}
