package engine

import (
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
)

// A situation is what a cleaning pass decides by, beside the policy.
type situation struct {
	now   time.Time             // by the wall clock
	ahead time.Duration         // by how much now is not believed yet; see steadyClock
	disks []diskUse             // those that could be measured
	files []commitlog.FileState // of the commit log, oldest first
	// limit is a log offset: a file that ends behind it is not yet durable, or not
	// dispatched, and stays.
	limit int64
	// delayed is one more than the log offset of the first delayed message that waits; 0 if
	// none does.
	delayed int64
	// asked: DeleteExpired was called, so expired files go whatever the hour.
	asked bool
	// freeing: blocks of files deleted earlier are not free yet, so the disks will
	// be emptier soon without any more deletions.
	freeing bool
}

// A retirement is one file of the commit log that is to be deleted.
type retirement struct {
	commitlog.FileState
	reason string
	forced bool   // deleted though it has not expired, because the disk is full
	doubt  string // why the age of the file is uncertain; see newestRecord
}

// plan returns the files to delete, the oldest first: at most a batch, never the last
// one, and none without all before it.
func (p retention) plan(s situation) []retirement {
	if len(s.files) == 0 {
		return nil
	}
	size := s.files[len(s.files)-1].End - s.files[0].Base
	var due []retirement
	for i, f := range s.files[:len(s.files)-1] {
		if len(due) == p.batch || f.End > s.limit {
			break
		}
		r := retirement{FileState: f}
		if !p.decide(&r, s, i, size) {
			break
		}
		due = append(due, r)
		size -= f.End - f.Base
	}
	return due
}

// decide reports whether file i of a log of size bytes is to be deleted, and fills in why.
func (p retention) decide(r *retirement, s situation, i int, size int64) (goes bool) {
	if r.Hanged {
		r.reason = "it was to go before, but its name could not be removed, or readers held it"
		return true
	}
	fullest := fullest(s.disks)
	if p.KeepDelayed == On && s.delayed > 0 && r.End >= s.delayed && (fullest.percent <= p.DiskCleanForciblyPercent || s.freeing) {
		return false
	}
	if p.MaxLogBytes > 0 && size > p.MaxLogBytes {
		r.reason = fmt.Sprintf("the log has %d bytes, maxLogBytes is %d", size, p.MaxLogBytes)
		return true
	}
	var newest time.Time
	believed := s.now.Add(-s.ahead)
	newest, r.doubt = newestRecord(s.files, i, believed)
	if age := believed.Sub(newest); age >= ms(p.FileReservedMs) {
		r.reason = fmt.Sprintf("expired: newest record is %v old, fileReservedMs is %v", age.Truncate(time.Millisecond), ms(p.FileReservedMs))
		if s.asked || p.hours.include(s.now) {
			return true
		}
		if fullest.percent > p.DiskMaxUsedPercent {
			r.reason += fmt.Sprintf("; %s, diskMaxUsedPercent is %d", fullest, p.DiskMaxUsedPercent)
			return true
		}
		return false
	}
	if p.CleanFileForcibly == On && fullest.percent > p.DiskCleanForciblyPercent && !s.freeing {
		r.forced = true
		r.reason = fmt.Sprintf("not expired, by force: %s, diskCleanForciblyPercent is %d", fullest, p.DiskCleanForciblyPercent)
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
func newestRecord(files []commitlog.FileState, i int, now time.Time) (newest time.Time, doubt string) {
	latest := now.Add(implausible).UnixMilli()
	found := int64(0)
	for _, f := range files[i+1:] {
		if f.FirstMs > 0 && f.FirstMs <= latest {
			found = f.FirstMs
			break
		}
		if doubt == "" && f.FirstMs > latest {
			doubt = fmt.Sprintf("the record behind it was stored at %v, in the future", time.UnixMilli(f.FirstMs))
		}
	}
	if found == 0 {
		if doubt == "" {
			doubt = "no store time behind it can be read"
		}
		doubt += "; it is judged by the time of the file"
		found = files[i].ModifiedMs
	}
	for _, f := range files[:i+1] {
		if f.FirstMs <= latest {
			found = max(found, f.FirstMs)
		}
	}
	return time.UnixMilli(found), doubt
}
