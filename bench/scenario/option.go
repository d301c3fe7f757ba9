package scenario

import (
	_ "embed"
	"math"
	"path"
	"reflect"
	"strings"

	"commitlab/engine"
)

// An Option describes one option of the engine.
type Option struct {
	Name     string `json:"name"`
	Doc      string `json:"doc"`                // what it means
	Takes    string `json:"takes"`              // bounds and unit, or words
	Package  string `json:"package"`            // where it acts
	RocketMQ string `json:"rocketmq,omitempty"` // what the Java store calls it; empty: it has no such option
	Study    string `json:"study,omitempty"`    // the result that its default rests on, or why there is none
}

// optionDocs has a line for each option: its name, and its comment in the source of the
// engine. A test writes the file.
//
//go:embed options.txt
var optionDocs string

// EngineOptions describes all options, in the order of their declaration.
func EngineOptions() (all []Option) {
	docs := map[string]string{}
	for line := range strings.Lines(optionDocs) {
		name, doc, _ := strings.Cut(strings.TrimSpace(line), " ")
		docs[name] = doc
	}
	t := reflect.TypeFor[engine.Options]()
	for _, f := range reflect.VisibleFields(t) {
		name := jsonName(f)
		if name == "" {
			continue
		}
		all = append(all, Option{
			Name: name, Doc: docs[name], Takes: takes(f, name), RocketMQ: rocketMQNames[name], Study: evidence[name],
			Package: path.Base(t.FieldByIndex(f.Index[:1]).Type.PkgPath()),
		})
		if len(f.Index) == 1 {
			all[len(all)-1].Package = "engine"
		}
	}
	return all
}

// units are those of numbers, by the end of the name.
var units = map[string]string{"Bytes": " bytes", "Ms": " ms", "Percent": " %", "Pages": " pages"}

// takes returns what the engine demands of an option, in the words with which it refuses
// a value that no option has.
func takes(f reflect.StructField, name string) string {
	var o engine.Options
	switch field := reflect.ValueOf(&o).Elem().FieldByIndex(f.Index); field.Kind() {
	case reflect.String:
		field.SetString("?")
	default:
		field.SetInt(math.MinInt32)
	}
	_, err := o.Resolve()
	if err == nil {
		return ""
	}
	for line := range strings.Lines(err.Error()) {
		_, rest, refused := strings.Cut(line, " "+name+": got ")
		_, expected, _ := strings.Cut(rest, ", expected ")
		if !refused {
			continue
		}
		expected, _, _ = strings.Cut(strings.TrimSpace(expected), ";")
		for end, unit := range units {
			if strings.HasSuffix(name, end) && f.Type.Kind() != reflect.String {
				expected += unit
			}
		}
		return expected
	}
	return ""
}

// rocketMQNames are the names of the Java store's own options, those of 4.9 where the
// releases differ.
var rocketMQNames = map[string]string{
	"commitLogFileBytes": "mapedFileSizeCommitLog", "appendCRC": "enabledAppendPropCRC", "appendLock": "useReentrantLockWhenPutMessage",
	"pageCacheBusyMs": "osPageCacheBusyTimeOutMills", "flush": "flushDiskType", "syncPath": "transientStorePoolEnable",
	"flushIntervalMs": "flushIntervalCommitLog", "flushLeastPages": "flushCommitLogLeastPages",
	"flushThoroughIntervalMs": "flushCommitLogThoroughInterval", "syncFlushTimeoutMs": "syncFlushTimeout",
	"transientBuffers": "transientStorePoolSize", "commitIntervalMs": "commitIntervalCommitLog",
	"coldAfterBytes": "accessMessageInMemoryMaxRatio", "warmUp": "warmMapedFileEnable",
	"consumeQueueExt": "enableConsumeQueueExt", "consumeQueueExtFileBytes": "mappedFileSizeConsumeQueueExt",
	"consumeQueueFileBytes": "mapedFileSizeConsumeQueue", "flushIntervalConsumeQueueMs": "flushIntervalConsumeQueue",
	"flushConsumeQueueThoroughIntervalMs": "flushConsumeQueueThoroughInterval",
	"index":                               "messageIndexEnable", "indexSlots": "maxHashSlotNum", "indexItems": "maxIndexNum", "maxQueryMessages": "maxMsgsNumBatch",
	"fileReservedMs": "fileReservedTime", "deleteWhen": "deleteWhen", "diskMaxUsedPercent": "diskMaxUsedSpaceRatio",
	"diskCleanForciblyPercent": "diskSpaceCleanForciblyRatio", "diskWarningPercent": "diskSpaceWarningLevelRatio",
	"cleanFileForcibly": "cleanFileForciblyEnable", "cleanIntervalMs": "cleanResourceInterval",
	"deleteFileIntervalMs": "deleteCommitLogFilesInterval", "destroyForceMs": "destroyMapedFileIntervalForcibly",
	"messageIndexSafe": "messageIndexSafe", "recoverCRC": "checkCRCOnRecover", "maxBodyBytes": "maxMessageSize", "delayLevels": "messageDelayLevel",
}
