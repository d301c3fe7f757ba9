// Package configs names the store configurations that the benchmarks and loadgen compare.
package configs

import "commitlab/engine"

// A Config is a named set of store options.
type Config struct {
	Name    string
	Doc     string // one line for help texts
	Options engine.Options
}

// All lists the configurations, starting with the baseline.
var All = []Config{
	{"plain", "ordinary mmap with no tuning", plain()},
	{"random", "plain, with read-ahead turned off by MADV_RANDOM", random()},
	{"locked", "plain, with each new log file prefaulted and locked in memory", locked()},
	{"tuned", "the store's defaults, with prefaulting and direct I/O for old messages", engine.Options{}},
}

// plain leaves the mapped files to the kernel. Everything else is as in tuned, so a difference
// between the two comes from these options alone.
func plain() engine.Options {
	return engine.Options{
		Allocate: engine.AllocateSparse,
		Populate: engine.PopulateNone,
		Advise:   engine.AdviseNormal,
		ColdRead: engine.ColdFault,
		SyncPath: engine.SyncMsync,
		Destroy:  engine.DestroyBlocking,
	}
}

func random() engine.Options {
	o := plain()
	o.Advise = engine.AdviseRandom
	return o
}

func locked() engine.Options {
	o := plain()
	o.WarmUp = true
	o.MemoryLock = true
	return o
}

// IgnoreDiskUsage returns o for a store that neither deletes files nor rejects puts because of how
// full its disk is. A measurement or a check needs only enough free bytes.
func IgnoreDiskUsage(o engine.Options) engine.Options {
	o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 100, 0, 100
	return o
}
