package storedir

import (
	"encoding/json"
	"io/fs"
	"slices"

	"commitlab/engine/fsutil"
)

// BrokerTopics returns the topics in config/topics.json, a RocketMQ broker's topic table. It
// returns nil if the table is missing, unreadable or empty. It also returns nil if config has a
// subdirectory, because a RocketMQ 5 broker may keep a newer table there in RocksDB.
func (l Layout) BrokerTopics() map[string]bool {
	var f struct {
		Topics map[string]json.RawMessage `json:"topicConfigTable"`
	}
	entries, err := fsutil.List(l.ConfigDir())
	if err != nil || slices.ContainsFunc(entries, fs.DirEntry.IsDir) {
		return nil
	}
	err = loadJSON(l.configFile("topics.json"), &f)
	if err != nil || len(f.Topics) == 0 {
		return nil
	}
	listed := make(map[string]bool, len(f.Topics))
	for topic := range f.Topics {
		listed[topic] = true
	}
	return listed
}
