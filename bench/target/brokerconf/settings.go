package brokerconf

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

// values maps the name of each RocketMQ setting to its value. The values are in canonical
// form, for example "true" instead of "TRUE", and "72" instead of "072".
type values map[string]string

// number returns the value of an integer setting, or 0 if this version has no such key.
func (s values) number(key string) int64 {
	n, _ := strconv.ParseInt(s[key], 10, 64)
	return n
}

func (s values) isTrue(key string) bool { return s[key] == "true" }

// settingsAsRead returns the value of every setting after a broker has read the file, as the
// getters of RocketMQ's configuration classes would report it. If another setting disables the
// transient pool, transientStorePoolEnable is false in the result.
func (f *File) settingsAsRead(v Version) values {
	settings := make(values)
	for key, k := range v.keys() {
		settings[key] = k.defaultValue
		if e, ok := f.lastEntry[key]; ok {
			if value, ok := k.parse(v, e.value); ok {
				settings[key] = limitOrRound(v, key, value)
			}
		}
	}
	// The defaults of these paths start with ~/store. Replace that prefix with the actual root.
	for _, key := range []string{"storePathCommitLog", "storePathEpochFile", "storePathBrokerIdentity"} {
		_, inFile := f.lastEntry[key]
		versionHasKey := settings[key] != ""
		if !inFile && versionHasKey {
			settings[key] = settings["storePathRootDir"] + strings.TrimPrefix(settings[key], "~/store")
		}
	}
	if settings.poolDisabledBy(v) != "" {
		settings["transientStorePoolEnable"] = "false"
	}
	return settings
}

// limitOrRound limits or rounds value in the same way as RocketMQ's Java setter and getter for key.
// The value must be in canonical form.
func limitOrRound(v Version, key, value string) string {
	const queueEntryBytes = 20
	n, _ := strconv.ParseInt(value, 10, 64) // cannot fail for the keys below, which are integers
	switch {
	case key == "diskMaxUsedSpaceRatio":
		n = min(max(n, 10), 95)
	case key == "mappedFileSizeConsumeQueue":
		entries := int32(math.Ceil(float64(n) / queueEntryBytes))
		n = int64(entries * queueEntryBytes) // overflows as in Java
	case key == "haListenPort" && v != V4:
		n = max(n, 0)
	case key == "timerPrecisionMs":
		n = roundTimerPrecision(n)
	default:
		return value
	}
	return strconv.FormatInt(n, 10)
}

// roundTimerPrecision rounds down to a precision that RocketMQ supports, but not below 100 ms.
func roundTimerPrecision(ms int64) int64 {
	for _, supported := range []int64{1000, 500, 200} {
		if ms >= supported {
			return supported
		}
	}
	return 100
}

// poolDisabledBy returns the name of the setting that prevents RocketMQ from using the transient
// pool, such as brokerRole on a slave. It returns "" if there is no such setting.
func (s values) poolDisabledBy(v Version) string {
	switch {
	case v == V4 && s["flushDiskType"] == "SYNC_FLUSH":
		return "flushDiskType"
	case s["brokerRole"] == "SLAVE" && !s.isTrue("enableControllerMode"):
		return "brokerRole"
	case s.isTrue("writeWithoutMmap"):
		return "writeWithoutMmap"
	}
	return ""
}

// textFormats holds the regular expressions that validate string settings with a fixed syntax, such
// as deleteWhen.
var textFormats = map[string]*regexp.Regexp{
	"deleteWhen":        regexp.MustCompile(`^([01]?\d|2[0-3])(;([01]?\d|2[0-3]))*;?$`),
	"messageDelayLevel": regexp.MustCompile(`^\d+[smhd]( \d+[smhd])* *$`),
	"namesrvAddr":       regexp.MustCompile(`^([\w.:\[\]-]+:\d+(;|$))*$`),
	"storeType":         regexp.MustCompile(`^(?i)default(RocksDB)?$`),
}

// matchesFormat reports whether the key has a fixed syntax, and the value follows it.
func matchesFormat(key, value string) bool {
	format := textFormats[key]
	return format != nil && format.MatchString(value)
}

// ChangedSettings returns the settings in which a broker with this file differs from a default
// broker. Each value is the one that the broker would use, in canonical form. Paths, addresses,
// free text and the settings of RocketMQ's extensions are omitted. If a default depends on the
// number of CPUs, a valid value from the file is included even if it equals the default on this
// machine.
//
// Settings depend on each other, so do not override a setting in the returned map. Instead, call
// WithOverrides, parse its result, and call ChangedSettings on the new File.
func (f *File) ChangedSettings(v Version) map[string]string {
	changed := make(map[string]string)
	for key, value := range f.settingsAsRead(v) {
		k := v.keys()[key]
		// The only strings to keep are store settings with a fixed syntax, such as deleteWhen=04.
		isFormattedStoreValue := k.component == "store" && matchesFormat(key, value)
		isFreeText := k.kind == "string" && !isFormattedStoreValue
		if k.component == "extension" || isFreeText {
			continue
		}
		replacesCPUDefault := cpuDependentDefaults[key] > 0 && f.setsValidValue(v, key)
		if value != k.defaultValue || replacesCPUDefault {
			changed[key] = value
		}
	}
	return changed
}

// setsValidValue reports whether the file gives key a value that a broker of version v can parse.
func (f *File) setsValidValue(v Version, key string) bool {
	e, present := f.lastEntry[key]
	k, known := v.keys()[key]
	_, ok := k.parse(v, e.value)
	return present && known && ok
}
