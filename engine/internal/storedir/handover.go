package storedir

import (
	"math"
	"path/filepath"
	"strconv"

	"commitlab/engine/fsutil"
)

// A Handover holds the evidence on deleted topics in a directory that RocketMQ was the last to use.
type Handover struct {
	// EngineEnd is the log offset from which only RocketMQ has written records. It is 0 if this
	// engine has never used the directory, and math.MaxInt64 if it is unknown.
	EngineEnd int64
	// Topics holds the topics that exist according to the broker. It is nil if there is no such list.
	Topics map[string]bool
	// Crashed reports that RocketMQ did not shut down cleanly.
	Crashed bool
	// NoQueueDir reports that the directory of all queues is missing, which RocketMQ never removes.
	NoQueueDir bool
	// StartsWithPlaceholder reports whether the first entry of a queue is a placeholder. RocketMQ
	// writes those if it creates a queue again from the last of its records.
	StartsWithPlaceholder func(topic string, id int32) bool
}

// ReadHandover returns nil unless RocketMQ was the last to use the directory. A file that cannot be
// read gives no evidence.
func (l Layout) ReadHandover() *Handover {
	if checkpoint, _ := l.ReadCheckpoint(); checkpoint.Positions.Known || l.markedInUse() {
		return nil
	}
	content, _ := fsutil.ReadFile(l.CheckpointPath())
	fields, intact := decodeFields(content)
	signature := l.readSignature()
	h := &Handover{
		Topics:                l.brokerTopics(),
		Crashed:               fsutil.MayExist(l.AbortPath()),
		NoQueueDir:            !fsutil.MayExist(l.ConsumeQueueDir()),
		StartsWithPlaceholder: l.startsWithPlaceholder,
	}
	switch {
	case intact && signature.found: // the positions are stale, but show where this engine closed the log
		h.EngineEnd = fields.LogDurable
	case intact: // an earlier release, which may have crashed
		h.EngineEnd = math.MaxInt64
	case signature.found: // this engine's checkpoint is lost
		brokerWroteAnother := fields.Magic == 0 && fields.Times != [3]int64{} && h.Topics != nil
		if !brokerWroteAnother && !signature.overwritten {
			return nil
		}
		h.EngineEnd = math.MaxInt64
	}
	return h
}

// brokerTopics returns the topics in config/topics.json, or nil if that file is missing, corrupt or
// outdated. It is outdated if the broker has moved its configuration to RocksDB.
func (l Layout) brokerTopics() map[string]bool {
	for _, database := range []string{"topics", "metadata", "rdb"} {
		if fsutil.MayExist(l.configFile(database)) {
			return nil
		}
	}
	var file struct {
		Table map[string]struct{} `json:"topicConfigTable"`
	}
	if err := loadJSON(l.configFile("topics.json"), &file); err != nil || file.Table == nil {
		return nil
	}
	topics := make(map[string]bool, len(file.Table))
	for topic := range file.Table {
		topics[topic] = true
	}
	return topics
}

func (l Layout) startsWithPlaceholder(topic string, id int32) bool {
	files, _ := listNumbered(filepath.Join(l.ConsumeQueueDir(), topic, strconv.Itoa(int(id))))
	if len(files) == 0 {
		return false
	}
	entry, _ := files[0].entryAt(0)
	return entry.IsPrefill()
}
