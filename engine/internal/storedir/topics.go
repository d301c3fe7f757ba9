package storedir

import (
	"encoding/json"
	"io/fs"
	"os"
	"slices"
)

// ListedTopics returns the topics in config/topics.json, the table that a RocketMQ broker keeps.
// It returns nil if there is no table to rely on: the file is missing, unreadable or empty, or
// config has a subdirectory, where a broker of 5.x may keep a newer table in RocksDB.
func (l Layout) ListedTopics() map[string]bool {
	var f struct {
		Topics map[string]json.RawMessage `json:"topicConfigTable"`
	}
	entries, err := os.ReadDir(l.at("config"))
	if err != nil || slices.ContainsFunc(entries, fs.DirEntry.IsDir) || loadJSON(l.config("topics.json"), &f) != nil || len(f.Topics) == 0 {
		return nil
	}
	listed := make(map[string]bool, len(f.Topics))
	for topic := range f.Topics {
		listed[topic] = true
	}
	return listed
}
