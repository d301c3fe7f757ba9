package engine

import (
	"strings"
	"sync/atomic"

	"commitlab/engine/fsutil"
)

// openStores counts the stores of this process, and the mappings that they expect to need.
var openStores struct{ count, mappings atomic.Int64 }

// unflushedFiles returns the function that gives the number of log files that a store may leave
// unflushed. Each holds a descriptor, and those of all stores together may take a sixteenth.
func unflushedFiles() func() int64 {
	all := int64(fsutil.DescriptorLimit()) / 16
	return func() int64 { return max(all/max(openStores.count.Load(), 1), 1) }
}

// mostMappedQueues returns the largest number of mapped queues that the limits of the process allow.
// Each needs a descriptor and at least one mapping, and together they may take a quarter.
func mostMappedQueues() int {
	limit := fsutil.DescriptorLimit()
	if mappings, err := fsutil.MapCountLimit(); err == nil {
		limit = min(limit, mappings)
	}
	return max(limit/4, 1)
}

// A mappingNeed is an estimate of how many memory mappings a process needs for a store.
type mappingNeed struct {
	Log     int // commit log files
	Queues  int // files of mapped consume queues
	Index   int // index files
	Ahead   int // new files that may be created before old ones are deleted
	Program int // mappings of the rest of the program, including its other stores
}

// programMappings is a generous allowance for the mappings of a Go program without a store.
const programMappings = 256

// Total returns the total number of mappings.
func (n mappingNeed) Total() int { return n.Log + n.Queues + n.Index + n.Ahead + n.Program }

// mappingNeed estimates how many memory mappings the store needs. It counts the files of the commit
// log, the consume queues and the index. It adds room for the log to grow to MaxLogBytes, and for
// new files that are created before old ones are deleted. A directory that cannot be listed counts
// as empty.
func (s *Store) mappingNeed() mappingNeed {
	n := mappingNeed{Program: programMappings + int(openStores.mappings.Load())}
	n.Log = countFiles(s.dir.CommitLog())
	if most := s.opt.MaxLogBytes; most > 0 {
		n.Log = max(n.Log, int((most+s.opt.CommitLogFileBytes-1)/s.opt.CommitLogFileBytes))
	}
	n.Ahead = 2 // the next log file, and one that is being deleted
	if s.queues != nil {
		var queues int
		n.Queues, queues = s.queues.Files()
		n.Ahead += queues
		if !s.opt.DisableIndex {
			n.Index = countFiles(s.dir.Index())
			n.Ahead++
		}
	}
	return n
}

// countFiles returns the number of files in dir, not counting hidden files.
func countFiles(dir string) (files int) {
	entries, _ := fsutil.List(dir)
	for _, e := range entries {
		if !e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
			files++
		}
	}
	return files
}

// mappingWarningPercent is the share of the system's mapping limit above which Open warns.
const mappingWarningPercent = 80

// warnMappings logs a warning if the store's files need nearly as many memory mappings as the
// system allows. It does nothing if the limit is unknown. Open calls it after loading the queues,
// which maps no files, and before the first file is mapped.
func (s *Store) warnMappings() {
	ask := s.opt.mapCountLimit
	if ask == nil {
		ask = fsutil.MapCountLimit
	}
	limit, err := ask()
	if err != nil || limit <= 0 {
		return
	}
	n := s.mappingNeed()
	s.mappings = int64(n.Total() - n.Program)
	openStores.mappings.Add(s.mappings)
	if int64(n.Total())*100 <= int64(limit)*mappingWarningPercent {
		return
	}
	s.opt.Logger.Warn("the store needs nearly as many memory mappings as the system allows, and at the limit it cannot open or create files; raise vm.max_map_count or use larger files",
		"store", string(s.dir), "need", n.Total(), "limit", limit,
		"log", n.Log, "queues", n.Queues, "index", n.Index, "ahead", n.Ahead, "program", n.Program)
}
