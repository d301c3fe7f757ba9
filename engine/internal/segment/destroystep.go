package segment

import "time"

// A DestroyStep is one step of taking a file down, for measurements.
type DestroyStep struct {
	Path     string // of the file, as it was named
	Name     string // what was done, one of the Step constants
	Start    time.Time
	Duration time.Duration
	Bytes    int64 // what it was done to, or waited for
}

// The steps of a destruction.
const (
	// StepWait lasts from the first Destroy to the last Release.
	StepWait = "wait"
	// StepUnlink removes the name and syncs the directory.
	StepUnlink = "unlink"
	// StepReplace exchanges the pages under readers who hold on for zeros.
	StepReplace = "replace"
	// StepUnmap removes the mapping.
	StepUnmap = "munmap"
	// StepClose closes the descriptor, which frees the blocks.
	StepClose = "close"
	// StepRecycle renames the file into the Recycler's directory, in place of StepUnlink.
	StepRecycle = "recycle"
	// StepTotal lasts from the first Destroy until nothing is left.
	StepTotal = "total"
)
