package segment

import (
	"cmp"
	"slices"

	"commitlab/engine/internal/option"
	"commitlab/engine/mmap"
)

// Settings are the options of the files of the commit log: plain data, with defaults
// that Resolve fills in. The files of queues and index have fixed ones.
type Settings struct {
	// Allocate is where the blocks of a new file come from: "fallocate",
	// "zerofill" or "sparse". Default fallocate, with flush sync and syncPath
	// pwrite zerofill.
	Allocate Allocation `json:"allocate"`
	// Populate is which pages are loaded ahead of the writer: "window", "file"
	// or "none". Default window, with syncPath pwrite none.
	Populate Populate `json:"populate"`
	// PopulateWindowBytes is the width of the window. Default: a sixteenth of a file, or of the
	// memory if that is less, but 16 to 64 MiB.
	PopulateWindowBytes int64 `json:"populateWindowBytes"`
	// WarmUp "touch" stores a byte to every page of a new file.
	WarmUp WarmUp `json:"warmUp"`
	// MemoryLock keeps new files in memory, the current and the next one: "none",
	// "file" or "onfault".
	MemoryLock MemoryLock `json:"memoryLock"`
	// Advise describes to the kernel how mappings are used: "normal", "sequential",
	// "random", "willneed" or "hugepage", which holds while a file is written to. Large
	// pages are cheaper to load and to flush, and no call keeps a processor as long as one
	// that reads ahead. But a writer that overtakes the window waits for a whole one, and
	// with flush "sync" a put waits for 2 MiB to be written. Default hugepage, with flush sync
	// or syncPath pwrite normal.
	Advise Advice `json:"advise"`
	// Prefetch "on" has the processor fetch the cache lines of the next record while the
	// caller prepares it. Only for appends through the mapping. Default on.
	Prefetch string `json:"prefetch"`
}

// Resolve fills in the defaults, which depend on how bytes become durable: on the path,
// and on whether puts wait for it. fileBytes is the size of a file.
func (s *Settings) Resolve(r *option.Resolver, fileBytes int64, path SyncPath, sync bool) {
	allocations := []Allocation{Fallocate, ZeroFill, Sparse}
	populates := []Populate{PopulateWindow, PopulateFile, PopulateNone}
	advice := []Advice{AdviseHugePage, AdviseNormal, AdviseSequential, AdviseRandom, AdviseWillNeed}
	if sync || path == SyncPwrite {
		advice[0], advice[1] = AdviseNormal, AdviseHugePage
	}
	if path == SyncPwrite {
		slices.Reverse(populates)
		if sync {
			allocations = []Allocation{ZeroFill, Fallocate, Sparse}
		}
	}
	option.Word(r, "allocate", &s.Allocate, allocations...)
	option.Word(r, "populate", &s.Populate, populates...)
	r.Size("populateWindowBytes", &s.PopulateWindowBytes, defaultWindowBytes(fileBytes), WindowStepBytes, 1<<31)
	option.Word(r, "warmUp", &s.WarmUp, WarmUpNone, WarmUpTouch)
	option.Word(r, "memoryLock", &s.MemoryLock, LockNone, LockFile, LockOnFault)
	option.Word(r, "prefetch", &s.Prefetch, option.On, option.Off)
	option.Word(r, "advise", &s.Advise, advice...)
}

// defaultWindowBytes is wide where it can be: a writer that was preempted catches up in a burst,
// and overtakes 16 MiB where pages are slow to come (results/DECISIONS.md). The first window
// of a file is populated before the file can be used, so a small file gets a narrow one.
func defaultWindowBytes(fileBytes int64) int64 {
	memory, _ := mmap.Memory()
	sixteenth := min(fileBytes, cmp.Or(memory, fileBytes)) / 16
	return min(max(sixteenth&^(WindowStepBytes-1), 16<<20), 64<<20)
}

// FilesOf returns how files are created by resolved settings; the caller completes it.
func FilesOf(s Settings) Options {
	o := Options{Settings: s}
	if s.Advise == AdviseHugePage { // good for what is written; a cold read of a record needs no 2 MiB
		o.Advise, o.Writing = AdviseNormal, s.Advise
	}
	return o
}
