package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"

	"commitlab/engine/fsutil"
)

// A Feature is something that RocketMQ can keep in a store directory and this store cannot.
type Feature string

// The unsupported features, each with the setting of RocketMQ that enables it.
const (
	BatchQueues     Feature = "batch consume queues (queue.type=BatchCQ)"
	InnerBatches    Feature = "inner batches (system flag 0x80)"
	RocksDBQueues   Feature = "consume queues in RocksDB (storeType, rocksdbCQDoubleWriteEnable)"
	RocksDBMessages Feature = "index, timers or transactions in RocksDB (indexRocksDBEnable, timerRocksDBEnable, transRocksDBEnable)"
	Compaction      Feature = "compacted topics (cleanup.policy=COMPACTION)"
	PendingTimers   Feature = "timer messages that are not delivered yet (timerWheelEnable)"
	DLedger         Feature = "DLedger commit log (enableDLegerCommitLog)"
	Controller      Feature = "replication epochs (enableControllerMode)"
	TieredStorage   Feature = "tiered storage (messageStorePlugIn)"
	LogElsewhere    Feature = "commit log files that are in another directory (storePathCommitLog) or lost"
	Unknown         Feature = "unknown file or directory"
)

// An UnsupportedError reports a feature of a store directory that this store does not support.
type UnsupportedError struct {
	Feature Feature `json:"feature"`
	Path    string  `json:"path"` // the file that shows the feature; begins with the store directory
}

func (e *UnsupportedError) Error() string {
	return fmt.Sprintf("not supported: %s; see %s", e.Feature, e.Path)
}

// A rule decides about the entries of the root directory whose names match a pattern.
type rule struct {
	pattern string
	feature Feature
	// find returns the file in or at path that shows the feature, or "". nil accepts the entry.
	find func(l Layout, path string) (string, error)
}

// rules lists what RocketMQ 4.9 and 5.x, and this store, put into the root directory. An entry
// that matches no rule is rejected unless it is empty.
var rules = []rule{
	{pattern: "abort"}, {pattern: "checkpoint"}, {pattern: "lock"}, {pattern: "recycle"}, {pattern: stagingName},
	{pattern: "index"}, {pattern: "consumequeue_ext"},
	{pattern: "commitlog"}, // see logElsewhere
	{"consumequeue", RocksDBQueues, file("CURRENT")},

	// The rest of config is the broker's metadata, as JSON or in RocksDB: topics, groups, consumer
	// offsets. It refers to messages by queue offset, which stays valid. So does kvStore.
	{"config", BatchQueues, topicAttribute("queue.type", "BatchCQ")},
	{"config", Compaction, topicAttribute("cleanup.policy", "COMPACTION")},
	{"config", TieredStorage, file("tieredStoreMetadata.json")},
	{pattern: "kvStore"},

	// Every 5.x broker creates these, also if it never uses them.
	{"compaction", Compaction, dataExcept("position-checkpoint*")},
	{"rocksdbstore", RocksDBMessages, dataExcept("CURRENT", "IDENTITY", "LOG*", "MANIFEST-*", "OPTIONS-*", "*.dbtmp")},
	{"timerwheel*", PendingTimers, Layout.pendingTimer},
	{pattern: "timerlog"}, // see pendingTimer
	{pattern: "abort.bak"},

	{"batchconsumequeue", BatchQueues, dataExcept()},
	{"consumequeue_rocksdb", RocksDBQueues, dataExcept()},
	{"dledger-*", DLedger, dataExcept()},
	{"epochFileCheckpoint*", Controller, dataExcept()},
	{"brokerIdentity*", Controller, dataExcept()},
	{"tiered_index_file", TieredStorage, dataExcept()},

	// Of the file system or of tools; RocketMQ creates no hidden files.
	{pattern: "lost+found"}, {pattern: ".*"},
}

// Unsupported returns the features of the directory that this store does not support, each once.
// Inner batches are not among them: only a scan of the log finds those. It changes nothing, and a
// directory that does not exist has none. The error is that of reading.
func (l Layout) Unsupported() (found []*UnsupportedError, err error) {
	add := func(feature Feature, path string) {
		if path != "" && !slices.ContainsFunc(found, func(u *UnsupportedError) bool { return u.Feature == feature && feature != Unknown }) {
			found = append(found, &UnsupportedError{feature, path})
		}
	}
	entries, err := readDir(string(l))
	if err != nil {
		return nil, fmt.Errorf("inspect store directory: %w", err)
	}
	for _, e := range entries {
		matching := slices.DeleteFunc(slices.Clone(rules), func(r rule) bool { return !matches(e.Name(), r.pattern) })
		if len(matching) == 0 {
			matching = []rule{{feature: Unknown, find: dataExcept()}}
		}
		for _, r := range matching {
			if r.find == nil {
				continue
			}
			path, err := r.find(l, l.at(e.Name()))
			if err != nil {
				return nil, fmt.Errorf("inspect store directory: %w", err)
			}
			add(r.feature, path)
		}
	}
	if !slices.ContainsFunc(found, func(u *UnsupportedError) bool { return u.Feature == DLedger }) { // has its own log
		path, err := l.logElsewhere()
		if err != nil {
			return nil, fmt.Errorf("inspect store directory: %w", err)
		}
		add(LogElsewhere, path)
	}
	return found, nil
}

func matches(name string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := filepath.Match(pattern, name) // the patterns are well-formed
		return ok
	})
}

// readDir lists a directory and follows symbolic links. A missing directory is empty.
func readDir(dir string) ([]fs.DirEntry, error) {
	entries, err := fsutil.ReadDir(dir)
	return entries, unlessMissing(err)
}

// unlessMissing drops the error for a path that does not exist or leads through a file.
func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}

// file finds a regular file by its name in a directory.
func file(name string) func(Layout, string) (string, error) {
	return func(_ Layout, dir string) (string, error) {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			return "", unlessMissing(err)
		}
		return path, nil
	}
}

// dataExcept finds a file that is not empty and whose name matches none of the patterns.
func dataExcept(patterns ...string) func(Layout, string) (string, error) {
	var find func(Layout, string) (string, error)
	find = func(l Layout, path string) (string, error) {
		info, err := os.Stat(path)
		if err != nil || matches(info.Name(), patterns...) {
			return "", unlessMissing(err)
		}
		if !info.IsDir() && info.Size() > 0 {
			return path, nil
		}
		entries, err := readDir(path)
		for _, e := range entries {
			if found, err := find(l, filepath.Join(path, e.Name())); found != "" || err != nil {
				return found, err
			}
		}
		return "", err
	}
	return find
}

// topicAttribute finds config/topics.json if a topic has an attribute. Such a topic counts before
// its first message: RocketMQ would not load the queue that a put creates here.
func topicAttribute(name, value string) func(Layout, string) (string, error) {
	attribute := regexp.MustCompile(`"` + regexp.QuoteMeta(name) + `"\s*:\s*"` + value + `"`)
	return func(_ Layout, config string) (string, error) {
		path := filepath.Join(config, "topics.json")
		if b, err := os.ReadFile(path); err != nil || !attribute.Match(b) {
			return "", unlessMissing(err)
		}
		return path, nil
	}
}
