package retention

import (
	"math"
	"time"
)

// A Decision says what to delete, how urgently, and how far puts may proceed meanwhile.
type Decision struct {
	// Delete is the oldest file, if it is due and can be deleted now. Otherwise it is nil.
	Delete *Deletion
	// Urgent means that a file is due and space is short. Its deletion waits for no pass or pause.
	Urgent bool
	// Relief means that space is about to be freed, by an urgent deletion or by an earlier one.
	Relief bool
	// FreeRate is the least speed, in bytes per second, at which deleted files must be freed. It is
	// infinite while puts wait.
	FreeRate float64

	// ReviewAt is the log offset at which the next decision is needed.
	ReviewAt int64
	// WaitAt is the log offset from which puts wait for the next decision.
	WaitAt int64
	// Reject means that puts must fail, because a disk is full and no space is about to be freed.
	Reject bool
}

const (
	// unlimited is more room than any log needs. Adding it to an offset does not overflow.
	unlimited = math.MaxInt64 / 4
	// maxAmplification is the disk space that one byte of log may take with its queue entries and
	// index items. If it takes more, it uses the margin above DiskWarningPercent.
	maxAmplification = 4
	// stepsPerDisk divides a disk into the smallest steps by which the log grows between decisions.
	stepsPerDisk = 500
	// mostWaitPercent is the highest disk usage at which puts begin to wait for a deletion.
	mostWaitPercent = 98
	// urgentMarginPercent is how far below that usage, at least, deletions become urgent.
	urgentMarginPercent = 5
	// freeWithin is the time in which deleted files are to be freed even if nothing needs the
	// space.
	freeWithin = time.Minute
	// MaxBacklog is the number of deleted commit log files that may wait to be freed. Each one
	// still has disk space, a mapping and a descriptor, so deleting more would gain nothing.
	MaxBacklog = 32
)

// Decide applies the policy to a state.
//
// Each decision lets the log grow by only a part of the remaining room. However fast the puts are,
// they therefore cannot fill a disk between two decisions. When the room is used up, puts wait if
// space is about to be freed. Otherwise they continue until the disk is full.
func (p Policy) Decide(s State) Decision {
	var d Decision
	oldest, due := p.oldestDue(s)
	if due && oldest.End <= s.Limit && s.Backlog < MaxBacklog {
		d.Delete = &oldest
	}
	untilOversize := p.untilOversize(s)
	spaceIsShort := untilOversize <= 0 || Fullest(s.Disks).Percent > p.urgentPercent()
	d.Urgent = due && spaceIsShort

	deletable := d.Urgent && !s.Obstructed
	d.Relief = s.Freeing || deletable
	d.Reject = s.Full && !d.Relief

	freeing := int64(s.Backlog) * p.FileBytes
	logRoom := int64(unlimited)
	if untilOversize > 0 || deletable {
		// While a log far above its limit shrinks, puts may write half a file per freed file.
		earned := s.FreedAt + p.FileBytes/2 - s.Appended
		logRoom = max(untilOversize+p.FileBytes-freeing, earned, 0)
	}
	diskRoom, diskStep := p.diskRoom(s.Disks, d.Relief)
	step := min(logRoom, diskStep)
	d.WaitAt = s.Appended + step
	d.ReviewAt = s.Appended + min(step/2, p.FileBytes)
	if untilOversize > 0 {
		d.ReviewAt = min(d.ReviewAt, s.Appended+untilOversize)
	}
	d.FreeRate = freeRate(freeing, min(logRoom, diskRoom), s.Growth)
	return d
}

// oldestDue returns the oldest file if it is due, even if it has yet to be flushed and dispatched.
func (p Policy) oldestDue(s State) (oldest Deletion, due bool) {
	if len(s.Files) < LeastFiles {
		return oldest, false
	}
	return p.due(s, 0)
}

// untilOversize returns by how many bytes the log must grow until its size makes a file due.
func (p Policy) untilOversize(s State) int64 {
	size := int64(0)
	if len(s.Files) > 0 {
		size = s.Appended - s.Files[0].Base
	}
	return p.largestLog() + 1 - size
}

// largestLog returns the size of the records above which the oldest file is deleted. It exceeds
// MaxLogBytes if the files are so large that less than three quarters of that would remain.
func (p Policy) largestLog() int64 {
	if p.MaxLogBytes == 0 || p.MaxLogBytes > unlimited {
		return unlimited
	}
	threeQuarters := p.MaxLogBytes - p.MaxLogBytes/4
	return max(p.MaxLogBytes, threeQuarters+p.FileBytes)
}

// waitPercent returns the disk usage at which puts wait for a deletion. It leaves room for the puts
// in progress, even if DiskWarningPercent does not.
func (p Policy) waitPercent() int { return min(p.DiskWarningPercent, mostWaitPercent) }

// urgentPercent returns the disk usage above which files are deleted without pauses.
func (p Policy) urgentPercent() int {
	return min(p.DiskCleanForciblyPercent, p.waitPercent()-urgentMarginPercent)
}

// diskRoom returns the bytes that remain below waitPercent, and by how many of them the log may
// grow until the next decision. The argument relief says whether space is about to be freed.
func (p Policy) diskRoom(disks []Disk, relief bool) (room, step int64) {
	room, step = unlimited, unlimited
	for _, disk := range disks {
		left := disk.RoomBelow(p.waitPercent())
		if left == 0 && relief {
			return 0, 0
		}
		room = min(room, left)
		step = min(step, max(left/maxAmplification, disk.Capacity/stepsPerDisk, 1))
	}
	return room, step
}

// freeRate returns the bytes per second that keep up with the growth of the log, and that also free
// the backlog before half of the room is used.
func freeRate(backlog, room int64, growth float64) float64 {
	if room == 0 {
		return math.Inf(1)
	}
	seconds := freeWithin.Seconds()
	if growth > 0 {
		seconds = min(seconds, float64(room)/2/growth)
	}
	return growth + float64(backlog)/seconds
}
