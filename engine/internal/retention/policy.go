// Package retention deletes old files, and keeps puts from outrunning that.
//
//	log, DiskWatch ─► State ─► Policy.Decide ─► Decision ─► Cleaner ┬─► deletes the oldest file
//	                                                                ├─► sets the reaper's pace
//	                                                                └─► Admission of puts
//
// [Policy.Decide] is a function of plain values: it performs no I/O and reads no clock.
package retention

import (
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
)

// A Policy holds the rules for deleting commit log files. The fields without a comment are the
// engine options of the same names.
type Policy struct {
	FileReserved             time.Duration // 0 means that nothing expires
	DeleteHours              Hours         // when expired files are deleted
	FileBytes                int64         // size of a commit log file
	MaxLogBytes              int64
	DiskMaxUsedPercent       int
	DiskCleanForciblyPercent int // 0 turns forced deletion off
	DiskWarningPercent       int
	FilesPerPass             int // maximum number of files that one pass deletes
}

// A State describes the commit log and its disks at the moment when a Policy is applied.
type State struct {
	Now           time.Time             // wall clock time
	UntrustedJump time.Duration         // how much of Now is not trusted yet; see Clock
	Disks         []Disk                // the disks that could be measured
	Files         []commitlog.FileState // the oldest commit log files, in order; the last one is kept
	DiskFull      bool                  // a disk is too full for puts; see DiskWatch

	LogEnd           int64   // log offset after the last record
	LogEndAtLastFree int64   // value of LogEnd when a file was last freed, or else at Open
	GrowthRate       float64 // recent growth of the log, in bytes per second
	UnfreedFiles     int     // deleted commit log files that wait to be freed

	Unreclaimed     Unreclaimed
	PutFoundNoSpace bool // an append has failed with ENOSPC

	// DeletionBlocked means that the oldest file cannot be deleted soon. The last attempt failed or
	// met readers, or its dispatch has failed or waits for replication.
	DeletionBlocked bool
	// DeletableBelow is the log offset below which records are flushed and dispatched. A file that
	// ends past it is kept.
	DeletableBelow int64
	// OldestDelayedPlusOne is the log offset of the first undelivered delayed message plus one, or
	// 0 if there is none.
	OldestDelayedPlusOne int64
	// Request is what the user has asked to delete.
	Request Request
	// FreeingSpace means that files deleted earlier have not released their blocks yet, so disk
	// usage is about to drop without further deletions.
	FreeingSpace bool
}

// logBytes returns the size of the commit log.
func (s State) logBytes() int64 {
	if len(s.Files) == 0 {
		return 0
	}
	return s.LogEnd - s.Files[0].Base
}

// logDisk returns the disk of the commit log, or the zero Disk if it could not be measured.
func (s State) logDisk() Disk {
	for _, disk := range s.Disks {
		if !disk.QueuesOnly {
			return disk
		}
	}
	return Disk{}
}

// A Request widens the set of files that are due. It never overrides a reason to keep a file.
type Request int

const (
	NoRequest      Request = iota
	RequestExpired         // the expired files, at any hour
	RequestOldest          // the oldest file, whatever its age
)

// A Deletion is a commit log file that is due to be deleted, with the reason.
type Deletion struct {
	commitlog.FileState
	Reason     string
	Forced     bool   // due only because a disk is full
	Overdue    bool   // a deletion hour has ended since the file expired
	AgeWarning string // why the file's age is uncertain; usually empty
}

// DueFiles returns the commit log files to delete, oldest first. The result is always a prefix of
// s.Files, has at most p.FilesPerPass files and never includes the last file.
func (p Policy) DueFiles(s State) []Deletion {
	if len(s.Files) == 0 {
		return nil
	}
	var dueFiles []Deletion
	for i, f := range s.Files[:len(s.Files)-1] {
		if len(dueFiles) == p.FilesPerPass || f.End > s.DeletableBelow {
			break
		}
		file, ok := p.due(s, i)
		if !ok {
			break
		}
		dueFiles = append(dueFiles, file)
	}
	return dueFiles
}

// due reports whether s.Files[i] should be deleted once the older files are, and why.
func (p Policy) due(s State, i int) (file Deletion, isDue bool) {
	file = Deletion{FileState: s.Files[i]}
	if file.DeletePending {
		file.Reason = "an earlier attempt to delete the file failed or was blocked by readers"
		return file, true
	}
	holdsDelayed := s.OldestDelayedPlusOne > 0 && file.End >= s.OldestDelayedPlusOne
	if holdsDelayed {
		return p.dueByForce(s, i)
	}
	if s.Request == RequestOldest && i == 0 {
		file.Reason = "the application asked for it"
		return file, true
	}
	if size := s.LogEnd - file.Base; size > p.logSizeLimit() {
		file.Reason = fmt.Sprintf("the commit log has %d bytes, which exceeds maxLogBytes (%d)", size, p.MaxLogBytes)
		return file, true
	}
	var newestStoreTime time.Time
	trustedNow := s.Now.Add(-s.UntrustedJump)
	newestStoreTime, file.AgeWarning = newestRecordTime(s.Files, i, trustedNow)
	if age := trustedNow.Sub(newestStoreTime); p.isExpired(age) {
		file.Reason = fmt.Sprintf("expired: the newest record is %v old, fileReserved is %v",
			age.Truncate(time.Millisecond), p.FileReserved)
		// An expired file waits for the next of the set hours, unless the disk fills up.
		file.Overdue = newestStoreTime.Add(p.FileReserved).Before(p.DeleteHours.lastEnd(s.Now))
		if file.Overdue || s.Request == RequestExpired || p.DeleteHours.Contains(s.Now) {
			return file, true
		}
		if fullestDisk := Fullest(s.Disks); fullestDisk.UsedPercent > p.DiskMaxUsedPercent {
			file.Reason += fmt.Sprintf("; %s, diskMaxUsedPercent is %d", fullestDisk, p.DiskMaxUsedPercent)
			return file, true
		}
	}
	return p.dueByForce(s, i)
}

// isExpired reports whether a record of the given age is past the retention time.
func (p Policy) isExpired(age time.Duration) bool { return p.FileReserved > 0 && age >= p.FileReserved }

// whyKeepExpired explains why the oldest file is kept on a full disk although it may be past the
// retention time. It returns "" in any other case.
func (p Policy) whyKeepExpired(s State) string {
	if p.FileReserved == 0 {
		return "the store remembers no retention time, so no message expires; open it once with the option fileReserved"
	}
	requested := s
	requested.Request, requested.UntrustedJump = RequestExpired, 0
	_, due := p.oldestDue(s)
	_, dueOnRequest := p.oldestDue(requested)
	if due || !dueOnRequest {
		return ""
	}
	return "expired files are kept for up to an hour after downtime or a jump of the clock, in case the system time is wrong; " +
		"if it is right, call DeleteExpired to delete them now"
}
