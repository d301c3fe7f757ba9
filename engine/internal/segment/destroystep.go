package segment

import "time"

// A DestroyStep records the timing of one step in the deletion of a file.
type DestroyStep struct {
	Path     string // original path of the file
	Name     string // one of the Step constants
	Start    time.Time
	Duration time.Duration
	Paused   time.Duration // the part of a StepClose spent in the pauses of a gradual truncation
	Bytes    int64         // size of the file
}

// These are the values of DestroyStep.Name.
const (
	// StepWait names the time that a deleted file waits for its readers to release it.
	StepWait = "wait"
	// StepUnlink deletes the file and syncs its directory.
	StepUnlink = "unlink"
	// StepReplace names the step that replaces a deleted file's pages with zeros, because readers
	// held the file past the grace period.
	StepReplace = "replace"
	// StepUnmap unmaps the file.
	StepUnmap = "munmap"
	// StepClose closes the file's descriptor, which frees its disk blocks.
	StepClose = "close"
	// StepTotal is the time from the first Destroy until all resources of the file are released.
	StepTotal = "total"
)
