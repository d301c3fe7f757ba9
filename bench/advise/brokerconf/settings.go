package brokerconf

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

// values maps the name of each RocketMQ store setting to its value. The values are in canonical
// form, for example "true" instead of "TRUE", and "72" instead of "072".
type values map[string]string

func (s values) number(key string) int64 {
	n, _ := strconv.ParseInt(s[key], 10, 64)
	return n
}

func (s values) on(key string) bool { return s[key] == "true" }

// resolve returns the value of every store setting after a broker has read the file, as the getters
// of RocketMQ's MessageStoreConfig would report it. If another setting disables the transient pool,
// transientStorePoolEnable is false in the result.
func (f *File) resolve(v Version) values {
	s := make(values)
	for key, k := range v.keys().store {
		s[key] = k.standard
		if e, ok := f.last[key]; ok {
			if value, ok := k.parse(v, e.value); ok {
				s[key] = clamp(v, key, value)
			}
		}
	}
	for _, key := range []string{"storePathCommitLog", "storePathEpochFile", "storePathBrokerIdentity"} {
		if _, set := f.last[key]; !set && s[key] != "" {
			s[key] = s["storePathRootDir"] + strings.TrimPrefix(s[key], "~/store")
		}
	}
	if f.poolDisabledBy(v, s) != "" {
		s["transientStorePoolEnable"] = "false"
	}
	return s
}

// clamp limits or rounds value in the same way as RocketMQ's Java setter and getter for key. The
// value must be in canonical form.
func clamp(v Version, key, value string) string {
	n, _ := strconv.ParseInt(value, 10, 64)
	switch {
	case key == "diskMaxUsedSpaceRatio":
		n = min(max(n, 10), 95)
	case key == "mappedFileSizeConsumeQueue":
		n = int64(int32(math.Ceil(float64(n)/20)) * 20) // overflows as in Java
	case key == "haListenPort" && v != V4:
		n = max(n, 0)
	case key == "timerPrecisionMs":
		asked := n
		for _, n = range []int64{1000, 500, 200, 100} {
			if asked >= n {
				break
			}
		}
	default:
		return value
	}
	return strconv.FormatInt(n, 10)
}

// poolDisabledBy returns the name of the setting that prevents RocketMQ from using the transient
// pool, such as brokerRole on a slave. It returns "" if there is no such setting.
func (f *File) poolDisabledBy(v Version, s values) string {
	controller := v != V4 && strings.EqualFold(f.last["enableControllerMode"].value, "true")
	switch {
	case v == V4 && s["flushDiskType"] == "SYNC_FLUSH":
		return "flushDiskType"
	case s["brokerRole"] == "SLAVE" && !controller:
		return "brokerRole"
	case s.on("writeWithoutMmap"):
		return "writeWithoutMmap"
	}
	return ""
}

// textFormats holds the regular expressions that validate string settings with a fixed syntax, such
// as deleteWhen. Paths and addresses are not included.
var textFormats = map[string]*regexp.Regexp{
	"deleteWhen":        regexp.MustCompile(`^([01]?\d|2[0-3])(;([01]?\d|2[0-3]))*;?$`),
	"messageDelayLevel": regexp.MustCompile(`^\d+[smhd]( \d+[smhd])* *$`),
	"storeType":         regexp.MustCompile(`^(?i)default(RocksDB)?$`),
}

// Store returns the store settings that differ from RocketMQ's defaults. Each value is the one that
// the store would use, in canonical form. Paths, addresses, ports and free text are omitted.
//
// Settings depend on each other, so do not override a setting in the returned map. Instead, call
// With, parse its result, and call Store on the new File.
func (f *File) Store(v Version) map[string]string {
	changed := make(map[string]string)
	for key, value := range f.resolve(v) {
		k, format := v.keys().store[key], textFormats[key]
		if value != k.standard && key != "haListenPort" && (k.kind != "string" || format != nil && format.MatchString(value)) {
			changed[key] = value
		}
	}
	return changed
}

var plainValue = regexp.MustCompile(`^(-?\d{1,18}|true|false)$`)

// Broker returns the result of Store together with the other settings of a broker that the file
// sets to a number or a boolean.
func (f *File) Broker(v Version) map[string]string {
	settings := f.Store(v)
	for key, e := range f.last {
		if value := strings.ToLower(e.value); v.keys().broker[key] && plainValue.MatchString(value) {
			settings[key] = value
		}
	}
	return settings
}
