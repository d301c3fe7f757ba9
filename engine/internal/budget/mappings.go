package budget

import (
	"log/slog"
	"strings"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// programMappings is a generous allowance for the mappings of a Go program without a store.
const programMappings = 256

// MappingWarningPercent is the share of the system's mapping limit above which Open warns.
const MappingWarningPercent = 80

// StoreFiles describes the files that a store maps.
type StoreFiles struct {
	Dir          storedir.Layout
	LogFileBytes int64
	MaxLogBytes  int64 // 0 if there is no limit
	MappedQueues int
	QueueFiles   int  // of the mapped queues
	Indexed      bool // dispatch also builds a key index
}

// A MappingNeed is an estimate of how many memory mappings a process needs for a store.
type MappingNeed struct {
	Log           int // commit log files
	Queues        int // files of mapped consume queues
	Index         int // index files
	NewFiles      int // new files that may be created before old ones are deleted
	RestOfProcess int // mappings of the rest of the program, including its other stores
}

// EstimateMappings estimates how many memory mappings the store needs. It counts the files of the
// commit log, the consume queues and the index. It adds room for the log to grow to MaxLogBytes,
// and for new files that are created before old ones are deleted. A directory that cannot be listed
// counts as empty.
func EstimateMappings(store StoreFiles) MappingNeed {
	need := MappingNeed{RestOfProcess: programMappings + int(openStores.mappings.Load())}
	need.Log = countFiles(store.Dir.CommitLogDir())
	if store.MaxLogBytes > 0 {
		filesAtLimit := (store.MaxLogBytes + store.LogFileBytes - 1) / store.LogFileBytes // rounded up
		need.Log = max(need.Log, int(filesAtLimit))
	}
	need.NewFiles = 2 // the next log file, and one that is being deleted
	need.Queues = store.QueueFiles
	need.NewFiles += store.MappedQueues // one new file for each queue
	if store.Indexed {
		need.Index = countFiles(store.Dir.IndexDir())
		need.NewFiles++ // the next index file
	}
	return need
}

// countFiles returns the number of files in dir, not counting hidden files.
func countFiles(dir string) (files int) {
	entries, _ := fsutil.List(dir) // for an estimate, an unreadable directory counts as empty
	for _, e := range entries {
		if !e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
			files++
		}
	}
	return files
}

// Total returns the total number of mappings.
func (n MappingNeed) Total() int { return n.Log + n.Queues + n.Index + n.NewFiles + n.RestOfProcess }

// WarnIfNear logs a warning if the need of the store in dir is near the system's limit.
func (n MappingNeed) WarnIfNear(limit int, dir storedir.Layout, logger *slog.Logger) {
	if int64(n.Total())*100 <= int64(limit)*MappingWarningPercent {
		return
	}
	logger.Warn("the store needs nearly as many memory mappings as the system allows, and at the limit it cannot open or create files; raise vm.max_map_count or use larger files",
		"store", string(dir), "need", n.Total(), "limit", limit,
		"log", n.Log, "queues", n.Queues, "index", n.Index, "ahead", n.NewFiles, "program", n.RestOfProcess)
}
