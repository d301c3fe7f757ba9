package recovery

import "commitlab/engine/internal/commitlog"

// A Summary is what Open found in a store directory and did to it. Offsets are those of
// the commit log; fields ending in Ns are nanoseconds.
type Summary struct {
	// Clean: the store was closed in order.
	Clean bool `json:"clean"`
	// Reason is why verification started where it did.
	Reason string `json:"reason"`

	// StartOffset is where verification started, the begin of a file; EndOffset is the
	// log end.
	StartOffset int64 `json:"startOffset"`
	EndOffset   int64 `json:"endOffset"`
	// The log had Files files. Of these FilesScanned files with BytesScanned bytes were
	// verified, and had RecordsScanned records.
	Files          int   `json:"files"`
	FilesScanned   int   `json:"filesScanned"`
	BytesScanned   int64 `json:"bytesScanned"`
	RecordsScanned int64 `json:"recordsScanned"`

	// DispatchOffset is the log offset from which RecordsDispatched records were
	// dispatched again, so that queues and index are complete.
	DispatchOffset    int64 `json:"dispatchOffset"`
	RecordsDispatched int64 `json:"recordsDispatched"`
	// Queues is the number of consume queues that were found.
	Queues int `json:"queues"`

	// Skipped are the damaged ranges of the log that were skipped, by this Open or an
	// earlier one; NewlySkipped is how many of them this one found.
	Skipped      commitlog.Ranges `json:"skipped,omitempty"`
	NewlySkipped int              `json:"newlySkipped"`

	QueuesNs   int64 `json:"queuesNs"` // opening the consume queues
	IndexNs    int64 `json:"indexNs"`
	ScanNs     int64 `json:"scanNs"`
	SettleNs   int64 `json:"settleNs"` // cutting the torn tail, erasing, saving the checkpoint
	DispatchNs int64 `json:"dispatchNs"`
	TotalNs    int64 `json:"totalNs"`
}
