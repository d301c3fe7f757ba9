package engine

import (
	"commitlab/engine/internal/option"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
)

// RetentionSettings are the options of what deletes files.
type RetentionSettings struct {
	// FileReservedMs is how long records are kept: a commit log file goes when its
	// newest record is older. Default 72 h. The file that is written never goes. The time
	// for which the store was closed, and a step of the clock forward, add to the age of a
	// record only after an hour, so that a clock that is wrong for less does not delete
	// everything; a clock that stays wrong does.
	FileReservedMs int64 `json:"fileReservedMs"`
	// DeleteWhen are the hours of the day, local time, in which expired files go:
	// numbers from 0 to 23 separated by semicolons. Default "04". Where the disk is
	// fuller than DiskMaxUsedPercent they go at any hour.
	DeleteWhen string `json:"deleteWhen"`
	// MaxLogBytes: while the commit log is larger its oldest files go, expired or
	// not, unless delayed messages wait in them; see KeepDelayed. 0 is no such limit; else it
	// is at least CommitLogFileBytes.
	MaxLogBytes int64 `json:"maxLogBytes"`
	// The disk is judged by the percentage in use, as df computes it. Above
	// DiskMaxUsedPercent (75) expired files go at any hour; above
	// DiskCleanForciblyPercent (85) files go that have not expired, oldest first, if
	// CleanFileForcibly is "on"; above DiskWarningPercent (90) puts are refused,
	// until it is DiskCleanForciblyPercent or less.
	DiskMaxUsedPercent       int    `json:"diskMaxUsedPercent"`
	DiskCleanForciblyPercent int    `json:"diskCleanForciblyPercent"`
	DiskWarningPercent       int    `json:"diskWarningPercent"`
	CleanFileForcibly        string `json:"cleanFileForcibly"`
	// KeepDelayed "on": a file with a delayed message that waits stays, and those behind it,
	// whatever their age and MaxLogBytes, until a disk is fuller than
	// DiskCleanForciblyPercent: the log may grow by what is put during the longest delay. A
	// warning, and the snapshot's keptFiles, have how many files stay for that. "off": it
	// goes, and its messages are never delivered. Default on.
	KeepDelayed string `json:"keepDelayed"`
	// CleanIntervalMs is the time between two cleaning passes, and between two looks
	// at the disk. Default 10000. A pass deletes at most 10 files
	// of the commit log, DeleteFileIntervalMs (100) apart.
	CleanIntervalMs      int64 `json:"cleanIntervalMs"`
	DeleteFileIntervalMs int64 `json:"deleteFileIntervalMs"`
	// CleanDelayMs is the time from Open to the first pass. Default 0.
	CleanDelayMs int64 `json:"cleanDelayMs"`
	// DestroyForceMs: a deleted file that readers hold keeps its disk space so long;
	// then its pages are exchanged for zeros. Default 120000.
	DestroyForceMs int64 `json:"destroyForceMs"`
	// Destroy is how deleted files are taken down: "inline", "background",
	// "blocking" as in RocketMQ, or "recycle". Default background. After a crash with
	// recycle, RocketMQ from 4.5 on refuses the directory until this store has opened and closed it.
	Destroy segment.Destruction `json:"destroy"`
	// Compatible "strict" keeps the directory safe to open for any RocketMQ, also right after
	// a crash: destroy recycle becomes background. Default loose.
	Compatible string `json:"compatible"`
}

// Values of the option compatible.
const (
	Loose  = "loose"
	Strict = "strict"
)

// deleteFileBatch is how many files of the commit log one pass deletes at most.
const deleteFileBatch = 10

// cleanerSettings extracts the settings of the cleaner from resolved options.
func (o Options) cleanerSettings() cleanerSettings {
	hours, err := retention.ParseHours(o.DeleteWhen)
	if err != nil {
		panic("engine: resolved options have an invalid deleteWhen: " + o.DeleteWhen)
	}
	return cleanerSettings{
		policy: retention.Policy{
			FileReserved: ms(o.FileReservedMs), Hours: hours, MaxLogBytes: o.MaxLogBytes, Batch: deleteFileBatch,
			DiskMaxUsedPercent: o.DiskMaxUsedPercent, DiskCleanForciblyPercent: o.DiskCleanForciblyPercent,
			CleanFileForcibly: o.CleanFileForcibly == On, KeepDelayed: o.KeepDelayed == On,
		},
		delay: ms(o.CleanDelayMs), interval: ms(o.CleanIntervalMs), pause: ms(o.DeleteFileIntervalMs), grace: ms(o.DestroyForceMs),
		manual: o.ByHand, blocking: o.Destroy == segment.DestroyBlocking, warningPercent: o.DiskWarningPercent,
	}
}

// prepareRetention creates cleaner, reaper, Recycler and disk watch. reused reports that
// the store was last open with a Recycler, and was not closed.
func (s *Store) prepareRetention() (reused bool, err error) {
	if reused, err = segment.WasRecycling(s.dir.Recycle(), s.dir.CommitLog()); err != nil {
		return false, err
	}
	if s.opt.Destroy == segment.DestroyRecycle {
		s.recycler = segment.NewRecycler(s.dir.Recycle(), s.opt.Disk, s.opt.CommitLogFileBytes)
	}
	s.reaper = segment.NewReaper(segment.ReaperOptions{
		Destroy: s.opt.Destroy, Observe: s.opt.OnDestroy,
		Recycler: s.recycler, Wake: s.wakers.reaper.Wake, Optional: s.optional,
	})
	s.disk = newDiskWatch(s.opt, s.diskPaths()...)
	return reused, nil
}

// logRetention logs the settings of retention; asked is the option destroy before it was
// resolved.
func (s *Store) logRetention(asked segment.Destruction) {
	o := s.opt
	s.opt.Logger.Info("retention of commit log files", "store", string(s.dir), "fileReservedMs", o.FileReservedMs, "deleteWhen", o.DeleteWhen, "maxLogBytes", o.MaxLogBytes,
		"diskMaxUsedPercent", o.DiskMaxUsedPercent, "diskCleanForciblyPercent", o.DiskCleanForciblyPercent,
		"diskWarningPercent", o.DiskWarningPercent, "cleanFileForcibly", o.CleanFileForcibly, "keepDelayed", o.KeepDelayed, "destroy", string(o.Destroy))
	if asked != "" && asked != o.Destroy {
		s.opt.Logger.Warn("destroy=recycle is disabled by compatible=strict: after a crash RocketMQ would refuse the log, or before 4.5 read older bytes of a recycled file as records; deleted files are not recycled",
			"asked", string(asked), "destroy", string(o.Destroy))
	}
}

// Resolve fills in the defaults.
func (s *RetentionSettings) Resolve(r *option.Resolver) {
	r.Size("fileReservedMs", &s.FileReservedMs, 72*60*60*1000, 1, 1<<40)
	if s.DeleteWhen == "" {
		s.DeleteWhen = "04"
	}
	if _, err := retention.ParseHours(s.DeleteWhen); err != nil {
		r.Reject("deleteWhen", s.DeleteWhen, err.Error())
	}
	r.Count("diskMaxUsedPercent", &s.DiskMaxUsedPercent, 75, 1, 100)
	r.Count("diskCleanForciblyPercent", &s.DiskCleanForciblyPercent, 85, 1, 100)
	r.Count("diskWarningPercent", &s.DiskWarningPercent, 90, 1, 100)
	option.Word(r, "cleanFileForcibly", &s.CleanFileForcibly, On, Off)
	option.Word(r, "keepDelayed", &s.KeepDelayed, On, Off)
	r.Size("cleanIntervalMs", &s.CleanIntervalMs, 10_000, 1, 1<<40)
	r.Size("deleteFileIntervalMs", &s.DeleteFileIntervalMs, 100, 1, 1<<40)
	r.Size("cleanDelayMs", &s.CleanDelayMs, 0, 0, 1<<40)
	r.Size("destroyForceMs", &s.DestroyForceMs, 120_000, 1, 1<<40)
	option.Word(r, "compatible", &s.Compatible, Loose, Strict)
	option.Word(r, "destroy", &s.Destroy, segment.DestroyBackground, segment.DestroyInline, segment.DestroyBlocking, segment.DestroyRecycle)
	if s.Compatible == Strict && s.Destroy == segment.DestroyRecycle {
		s.Destroy = segment.DestroyBackground
	}
}
