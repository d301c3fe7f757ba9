package recovery

import "commitlab/engine/internal/commitlog"

// A Summary describes the recovery that ran when a store was opened. Offsets are commit log
// offsets. Fields whose names end in Ns are durations in nanoseconds.
type Summary struct {
	// Clean reports that the store had been shut down cleanly.
	Clean bool `json:"clean"`
	// Reason explains why verification started at StartOffset.
	Reason string `json:"reason"`

	// StartOffset is the log offset at which the verification started. EndOffset is the end of the
	// log.
	StartOffset int64 `json:"startOffset"`
	EndOffset   int64 `json:"endOffset"`
	// Files is the total number of log files. FilesScanned, BytesScanned and RecordsScanned give
	// the amount that was verified.
	Files          int   `json:"files"`
	FilesScanned   int   `json:"filesScanned"`
	BytesScanned   int64 `json:"bytesScanned"`
	RecordsScanned int64 `json:"recordsScanned"`

	// DispatchOffset is the offset from which records were dispatched again to complete the queues
	// and the index. RecordsDispatched is the number of those records.
	DispatchOffset    int64 `json:"dispatchOffset"`
	RecordsDispatched int64 `json:"recordsDispatched"`
	// Queues is the number of consume queues that were found.
	Queues int `json:"queues"`

	// Skipped lists all corrupt ranges of the log that the store skips. NewlySkipped is the number
	// of them that this recovery found.
	Skipped      commitlog.Ranges `json:"skipped,omitempty"`
	NewlySkipped int              `json:"newlySkipped"`

	QueuesNs   int64 `json:"queuesNs"` // loading the consume queues
	IndexNs    int64 `json:"indexNs"`
	ScanNs     int64 `json:"scanNs"`
	SettleNs   int64 `json:"settleNs"` // truncating the log and saving the checkpoint
	DispatchNs int64 `json:"dispatchNs"`
	TotalNs    int64 `json:"totalNs"`
}
