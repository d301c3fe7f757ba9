package retention

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// lateFreeWait is how long a file system may take to report the space of a closed file as free.
	// It is shorter than the default timeout of a put.
	lateFreeWait = 3 * time.Second
	// A fall in usage accounts for this many times as many deleted bytes, because puts may take most
	// of the freed space before it is measured.
	fallFactor = 4
	// Puts may have hidden the whole fall if the log has grown by a file divided by this number. With
	// its index items, a record can take a dozen times its size.
	retryDivisor = 32
)

// Unreclaimed describes the forced deletions after which the usage of the log's disk has not fallen
// yet. A hard link, a snapshot or an open descriptor keeps the space of a deleted file in use.
type Unreclaimed struct {
	Bytes int64 // total size of the files; 0 if there are none

	allocatedBytes int64     // usage before the last of these deletions, less the falls counted since
	logEnd         int64     // at that deletion
	freedAt        time.Time // when the store was last seen to free a file
}

// add returns u after a file of the given size was deleted by force in the state s.
func (u Unreclaimed) add(s State, fileBytes int64) Unreclaimed {
	return Unreclaimed{
		Bytes:          u.Bytes + fileBytes,
		allocatedBytes: s.logDisk().allocatedBytes(),
		logEnd:         s.LogEnd,
		freedAt:        s.Now,
	}
}

// observe returns u after the measurement s. Its Bytes decrease as usage falls.
func (u Unreclaimed) observe(s State) Unreclaimed {
	if s.FreeingSpace {
		u.freedAt = s.Now
	}
	disk := s.logDisk()
	if disk.CapacityBytes == 0 {
		return u
	}
	// Long after a deletion, a small fall is more likely the work of another program.
	fall := u.allocatedBytes - disk.allocatedBytes()
	if fall > 0 && (u.expected(s.Now) || fall*fallFactor >= u.Bytes) {
		u.Bytes = max(u.Bytes-fall*fallFactor, 0)
		u.allocatedBytes -= fall
	}
	return u
}

// expected reports whether the file system may be about to report more space as free.
func (u Unreclaimed) expected(now time.Time) bool {
	return now.Sub(u.freedAt) < lateFreeWait
}

// forcePercent returns the disk usage above which files are deleted by force. No disk exceeds it
// if forced deletion is off.
func (p Policy) forcePercent() int { return cmp.Or(p.DiskCleanForciblyPercent, 100) }

// dueByForce reports whether s.Files[i] must be deleted for lack of space, whatever it holds.
func (p Policy) dueByForce(s State, i int) (file Deletion, isDue bool) {
	if s.FreeingSpace { // usage is about to fall
		return Deletion{}, false
	}
	isNewestFull := i == len(s.Files)-MinLogFiles
	for _, disk := range s.Disks {
		if isNewestFull && !p.stopsPuts(s, disk) {
			continue // a consumer that lags by only a moment may still need the file
		}
		if disk.UsedPercent > p.forcePercent() && p.whyNotForce(s, disk) == "" {
			reason := fmt.Sprintf("deleted by force: %s, diskCleanForciblyPercent is %d", disk, p.DiskCleanForciblyPercent)
			return Deletion{FileState: s.Files[i], Forced: true, Reason: reason}, true
		}
	}
	return Deletion{}, false
}

// stopsPuts reports whether the disk has no room for more puts.
func (p Policy) stopsPuts(s State, disk Disk) bool {
	return disk.UsedPercent > p.waitPercent() || s.PutFoundNoSpace
}

// whyNotForce returns the reason why no unexpired file is deleted to bring the disk down to
// DiskCleanForciblyPercent, or "" if there is no such reason.
func (p Policy) whyNotForce(s State, disk Disk) string {
	if p.DiskCleanForciblyPercent == 0 {
		return fmt.Sprintf("files are kept for fileReserved (%v); free space on the volume, or limit the log with maxLogBytes",
			p.FileReserved)
	}
	// A disk also counts as full if the next log file does not fit, whatever its usage.
	excess := max(disk.UsedBytes-disk.BytesAt(p.DiskCleanForciblyPercent), 1)
	if u := s.Unreclaimed; u.Bytes >= excess && !disk.QueuesOnly {
		// Puts may have taken the space as fast as it was freed. Once they have stopped, one more
		// deletion shows whether that is so.
		retry := p.stopsPuts(s, disk) && s.LogEnd-u.logEnd >= p.FileBytes/retryDivisor
		if !retry {
			return fmt.Sprintf("deleting %d bytes of the log did not lower the usage, so the rest is kept; "+
				"look for hard links, snapshots, readers of deleted files and other writers; "+
				"to resume, free space on the volume, or reopen the store, which then deletes more of the log", u.Bytes)
		}
	}
	deletable := disk.DeletableBytes
	if p.stopsPuts(s, disk) && !disk.QueuesOnly {
		deletable += s.LogEnd % p.FileBytes // a deletion lets the current file fill, and be deleted too
	}
	if deletable < excess {
		return fmt.Sprintf("unexpired files are kept, because deleting them would not reach diskCleanForciblyPercent (%d)",
			p.DiskCleanForciblyPercent)
	}
	return ""
}

// describeUsage says who holds the space on the fullest disk, and why retention does not free it.
func (p Policy) describeUsage(s State) string {
	disk := Fullest(s.Disks)
	text := fmt.Sprintf("the store's full files hold %d bytes, and its current files and other programs hold %d",
		disk.DeletableBytes, max(disk.UsedBytes-disk.DeletableBytes, 0))
	if reason := cmp.Or(p.whyKeepExpired(s), p.whyNotForce(s, disk)); reason != "" {
		text += "; " + reason
	}
	return text
}
