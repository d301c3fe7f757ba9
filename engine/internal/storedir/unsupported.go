package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"

	"commitlab/engine/fsutil"
)

// A Feature names a RocketMQ feature whose files this store does not support.
type Feature string

// The unsupported features. Each name includes the RocketMQ setting that enables the feature.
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
	Path    string  `json:"path"` // a file that shows the feature, including the store directory
}

func (e *UnsupportedError) Error() string {
	if e.Feature == Unknown {
		const remedy = "keep your own files outside the store, or give them a name that begins with a dot"
		return fmt.Sprintf("not supported: %s; see %s (%s)", e.Feature, e.Path, remedy)
	}
	return fmt.Sprintf("not supported: %s; see %s", e.Feature, e.Path)
}

// A rule classifies the entries of the store's root directory whose names match a pattern.
type rule struct {
	pattern string
	feature Feature
	// find checks whether the feature is in use. It returns the path of a file that proves it, at
	// or under path, or "" if there is none. If find is nil, the directory entry is always
	// accepted.
	find func(l Layout, path string) (string, error)
}

// rules covers everything that RocketMQ 4.9, RocketMQ 5 and this store create in the root
// directory. An entry that matches no rule is rejected unless it is empty.
var rules = []rule{
	{pattern: "abort"},
	{pattern: "checkpoint"},
	{pattern: "lock"},
	{pattern: stagingName},
	{pattern: "index"},
	{pattern: "consumequeue_ext"},
	{pattern: "commitlog"}, // also checked by findExternalLog
	{"consumequeue", RocksDBQueues, file("CURRENT")},

	// The other files in config, and those in kvStore, are broker metadata such as topics, groups
	// and consumer offsets. They refer to messages by queue offset, so they stay valid.
	{"config", BatchQueues, topicAttribute("queue.type", "BatchCQ")},
	{"config", Compaction, topicAttribute("cleanup.policy", "COMPACTION")},
	{"config", TieredStorage, file("tieredStoreMetadata.json")},
	{pattern: "kvStore"},

	// Every RocketMQ 5 broker creates these, even if it never uses them.
	{"compaction", Compaction, dataExcept("position-checkpoint*")},
	{"rocksdbstore", RocksDBMessages, dataExcept("CURRENT", "IDENTITY", "LOG*", "MANIFEST-*", "OPTIONS-*", "*.dbtmp")},
	{"timerwheel*", PendingTimers, Layout.pendingTimer},
	{pattern: "timerlog"}, // checked by pendingTimer
	{pattern: "abort.bak"},

	{"batchconsumequeue", BatchQueues, dataExcept()},
	{"consumequeue_rocksdb", RocksDBQueues, dataExcept()},
	{"dledger-*", DLedger, dataExcept()},
	{"epochFileCheckpoint*", Controller, dataExcept()},
	{"brokerIdentity*", Controller, dataExcept()},
	{"tiered_index_file", TieredStorage, dataExcept()},

	// These belong to the file system or to other tools. RocketMQ creates no hidden files.
	{pattern: "lost+found"},
	{pattern: ".*"},
}

// rulesFor returns the rules that apply to an entry of the root directory.
func rulesFor(name string) (matching []rule) {
	for _, r := range rules {
		if matches(name, r.pattern) {
			matching = append(matching, r)
		}
	}
	if len(matching) == 0 {
		return []rule{{feature: Unknown, find: dataExcept()}}
	}
	return matching
}

// Unsupported returns the unsupported features that the directory uses, without changing the
// directory. It does not detect inner batches, which only a scan of the log can find. A missing
// directory has no unsupported features. It fails only if a read fails.
func (l Layout) Unsupported() (found []*UnsupportedError, err error) {
	seen := make(map[Feature]bool)
	add := func(feature Feature, path string) {
		duplicate := seen[feature] && feature != Unknown
		if path != "" && !duplicate {
			seen[feature] = true
			found = append(found, &UnsupportedError{feature, path})
		}
	}
	entries, err := readDir(string(l))
	if err != nil {
		return nil, fmt.Errorf("inspect store directory: %w", err)
	}
	for _, e := range entries {
		for _, r := range rulesFor(e.Name()) {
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
	// DLedger keeps its log elsewhere.
	if !seen[DLedger] {
		path, err := l.findExternalLog()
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

// unlessMissing returns nil if err means that a path does not exist or has a non-directory
// component, and err otherwise.
func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}

// file returns a function for rule.find that looks for a file with the given name in a directory.
func file(name string) func(Layout, string) (string, error) {
	return func(_ Layout, dir string) (string, error) {
		path := filepath.Join(dir, name)
		if info, err := fsutil.Stat(path); err != nil || info.IsDir() {
			return "", unlessMissing(err)
		}
		return path, nil
	}
}

// dataExcept returns a function for rule.find that searches a directory tree for any non-empty
// file. Files whose names match one of the patterns are ignored.
func dataExcept(patterns ...string) func(Layout, string) (string, error) {
	var find func(Layout, string) (string, error)
	find = func(l Layout, path string) (string, error) {
		info, err := fsutil.Stat(path)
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

// topicAttribute returns a function for rule.find that checks whether any topic in
// config/topics.json has the given attribute. Such a topic is unsupported even if it has no
// messages yet, because this store would create its queues in a format that RocketMQ does not load
// for it.
func topicAttribute(name, value string) func(Layout, string) (string, error) {
	attribute := regexp.MustCompile(`"` + regexp.QuoteMeta(name) + `"\s*:\s*"` + value + `"`)
	return func(_ Layout, config string) (string, error) {
		path := filepath.Join(config, "topics.json")
		if b, err := fsutil.ReadFile(path); err != nil || !attribute.Match(b) {
			return "", unlessMissing(err)
		}
		return path, nil
	}
}
