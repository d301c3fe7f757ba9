package retention

import (
	"fmt"
	"slices"
	"time"

	"commitlab/engine/internal/commitlog"
)

// maxFutureSkew is how far in the future a store time must be for retention to ignore it.
const maxFutureSkew = 24 * time.Hour

// earliestTime is later than the dates at which clocks without a battery commonly start.
var earliestTime = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

// isImpossible reports whether a store time comes from a clock that had not been set. If now does too,
// the two can still be compared.
func isImpossible(storeMs int64, now time.Time) bool {
	return storeMs != 0 && storeMs < earliestTime.UnixMilli() && now.After(earliestTime)
}

// newestRecordTime estimates the store time of the newest record in files[i], without reading that
// file.
//
// The estimate is the store time of the first record in the next file. If that time is unreadable,
// impossible or in the future, later files are tried, and finally the modification time of files[i].
// A clock that had not been set invalidates that time too, so the file then counts as new.
//
// In case the clock was set back, the estimate is never earlier than the first record of this or
// any older file.
func newestRecordTime(files []commitlog.FileState, i int, now time.Time) (newest time.Time, warning string) {
	maxPlausibleMs := now.Add(maxFutureSkew).UnixMilli()
	estimateMs, warning := firstPlausibleMs(files[i+1:], now)
	if estimateMs == 0 {
		if slices.ContainsFunc(files[i:], func(f commitlog.FileState) bool { return isImpossible(f.FirstMs, now) }) {
			return now, warning
		}
		warning += "; the file's modification time is used instead"
		estimateMs = files[i].ModifiedMs
	}
	for _, f := range files[:i+1] {
		if f.FirstMs <= maxPlausibleMs {
			estimateMs = max(estimateMs, f.FirstMs)
		}
	}
	return time.UnixMilli(estimateMs), warning
}

// firstPlausibleMs returns the first known and plausible store time with which one of laterFiles
// begins, or 0. It returns a warning if there is none, or if it has skipped a time in the future.
func firstPlausibleMs(laterFiles []commitlog.FileState, now time.Time) (storeMs int64, warning string) {
	maxPlausibleMs := now.Add(maxFutureSkew).UnixMilli()
	for _, f := range laterFiles {
		if f.FirstMs > 0 && f.FirstMs <= maxPlausibleMs && !isImpossible(f.FirstMs, now) {
			return f.FirstMs, warning
		}
		if warning == "" && f.FirstMs > maxPlausibleMs {
			warning = fmt.Sprintf("the first record of a later file has the store time %v, which is in the future",
				time.UnixMilli(f.FirstMs))
		}
	}
	if warning == "" {
		warning = "no store time can be read from a later file"
	}
	return 0, warning
}
