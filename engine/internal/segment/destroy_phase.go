package segment

import "time"

// A DestroyPhase records the timing of one phase in the deletion of a file.
type DestroyPhase struct {
	Path     string // original path of the file
	Name     string // one of the Phase constants
	Start    time.Time
	Duration time.Duration
	Paused   time.Duration // the part of a PhaseClose spent in the pauses of a gradual truncation
	Bytes    int64         // size of the file
}

// These are the values of DestroyPhase.Name.
const (
	// PhaseWait is the time that a deleted file waits for its readers to release it.
	PhaseWait = "wait"
	// PhaseUnlink deletes the file.
	PhaseUnlink = "unlink"
	// PhaseUnmap unmaps the file.
	PhaseUnmap = "munmap"
	// PhaseClose closes the file's descriptor, which frees its disk blocks.
	PhaseClose = "close"
	// PhaseTotal is the time from the first Destroy until all resources of the file are released.
	PhaseTotal = "total"
)
