// Package retention decides which commit log files to delete. It performs no I/O and reads no
// clock: [Policy.Plan] is a function of plain values, and the engine's cleaner applies the result.
package retention

import (
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
)

// A Policy holds the rules for deleting commit log files. The fields other than Hours and Batch are
// the engine options of the same names.
type Policy struct {
	FileReserved             time.Duration
	Hours                    Hours // when expired files are deleted
	MaxLogBytes              int64
	DiskMaxUsedPercent       int
	DiskCleanForciblyPercent int
	CleanFileForcibly        bool
	KeepDelayed              bool
	Batch                    int // maximum number of files in one plan
}

// A situation is what a cleaning pass decides by, beside the policy.
type State struct {
	Now   time.Time             // by the wall clock
	Ahead time.Duration         // by how much now is not believed yet; see steadyClock
	Disks []Disk                // those that could be measured
	Files []commitlog.FileState // of the commit log, oldest first
	// limit is a log offset: a file that ends behind it is not yet durable, or not
	// dispatched, and stays.
	Limit int64
	// delayed is one more than the log offset of the first delayed message that waits; 0 if
	// none does.
	Delayed int64
	// asked: DeleteExpired was called, so expired files go whatever the hour.
	Manual bool
	// freeing: blocks of files deleted earlier are not free yet, so the disks will
	// be emptier soon without any more deletions.
	Freeing bool
}

// A retirement is one file of the commit log that is to be deleted.
type Deletion struct {
	commitlog.FileState
	Reason     string
	Forced     bool   // deleted though it has not expired, because the disk is full
	AgeWarning string // why the age of the file is uncertain; see newestRecord
}

// plan returns the files to delete, the oldest first: at most a batch, never the last
// one, and none without all before it.
func (p Policy) Plan(s State) []Deletion {
	if len(s.Files) == 0 {
		return nil
	}
	size := s.Files[len(s.Files)-1].End - s.Files[0].Base
	var due []Deletion
	for i, f := range s.Files[:len(s.Files)-1] {
		if len(due) == p.Batch || f.End > s.Limit {
			break
		}
		r := Deletion{FileState: f}
		if !p.decide(&r, s, i, size) {
			break
		}
		due = append(due, r)
		size -= f.End - f.Base
	}
	return due
}

// decide reports whether file i of a log of size bytes is to be deleted, and fills in why.
func (p Policy) decide(r *Deletion, s State, i int, size int64) (due bool) {
	if r.Hanged {
		r.Reason = "it was to go before, but its name could not be removed, or readers held it"
		return true
	}
	fullest := Fullest(s.Disks)
	if p.KeepDelayed && s.Delayed > 0 && r.End >= s.Delayed && (fullest.Percent <= p.DiskCleanForciblyPercent || s.Freeing) {
		return false
	}
	if p.MaxLogBytes > 0 && size > p.MaxLogBytes {
		r.Reason = fmt.Sprintf("the log has %d bytes, maxLogBytes is %d", size, p.MaxLogBytes)
		return true
	}
	var newest time.Time
	trusted := s.Now.Add(-s.Ahead)
	newest, r.AgeWarning = newestRecord(s.Files, i, trusted)
	if age := trusted.Sub(newest); age >= p.FileReserved {
		r.Reason = fmt.Sprintf("expired: newest record is %v old, fileReserved is %v", age.Truncate(time.Millisecond), p.FileReserved)
		if s.Manual || p.Hours.Contains(s.Now) {
			return true
		}
		if fullest.Percent > p.DiskMaxUsedPercent {
			r.Reason += fmt.Sprintf("; %s, diskMaxUsedPercent is %d", fullest, p.DiskMaxUsedPercent)
			return true
		}
		return false
	}
	if p.CleanFileForcibly && fullest.Percent > p.DiskCleanForciblyPercent && !s.Freeing {
		r.Forced = true
		r.Reason = fmt.Sprintf("not expired, by force: %s, diskCleanForciblyPercent is %d", fullest, p.DiskCleanForciblyPercent)
		return true
	}
	return false
}

// implausible is how far in the future a store time lies that is not believed.
const implausible = 24 * time.Hour

// newestRecord returns when the newest record of file i was stored, judging by
// the first records around it: the next file began with the append that this one
// had no room for. A store time from the future is passed over and the next file's
// taken, which is later still; without any it is the time of the file. A store time
// that is earlier than that of an older file is not believed either. doubt is
// what was not believed, and why.
func newestRecord(files []commitlog.FileState, i int, now time.Time) (newest time.Time, warning string) {
	latest := now.Add(implausible).UnixMilli()
	found := int64(0)
	for _, f := range files[i+1:] {
		if f.FirstMs > 0 && f.FirstMs <= latest {
			found = f.FirstMs
			break
		}
		if warning == "" && f.FirstMs > latest {
			warning = fmt.Sprintf("the record behind it was stored at %v, in the future", time.UnixMilli(f.FirstMs))
		}
	}
	if found == 0 {
		if warning == "" {
			warning = "no store time behind it can be read"
		}
		warning += "; it is judged by the time of the file"
		found = files[i].ModifiedMs
	}
	for _, f := range files[:i+1] {
		if f.FirstMs <= latest {
			found = max(found, f.FirstMs)
		}
	}
	return time.UnixMilli(found), warning
}
