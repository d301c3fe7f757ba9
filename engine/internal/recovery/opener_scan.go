package recovery

import (
	"math"
	"path/filepath"

	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

// findEnd verifies the commit log from the chosen start, sets o.End, and reports any corruption.
func (o *Opener) findEnd() error {
	scans, err := o.scan()
	if err != nil {
		return err
	}
	o.reportScans(scans)
	if o.onDisk.UncheckedSkipped != nil {
		if err := CheckSkipped(o.cfg.Dir, scans, o.history(), o.Log.MinOffset()); err != nil {
			return err
		}
	}
	o.End, err = FindEnd(scans, o.history(), o.cfg.OnCorruption)
	if err != nil {
		return err
	}
	o.skipDispatched()
	for _, c := range o.End.Corruptions {
		o.cfg.Logger.Warn("the commit log is corrupt", "file", c.File, "position", c.Position, "offset", c.Offset,
			"reason", c.Reason, "nextRecord", c.NextValid, "onCorruption", o.cfg.OnCorruption, "logEnd", o.End.Offset)
	}
	if o.cfg.OnCorruption == Skip {
		o.result.NewlySkipped = len(o.End.Corruptions)
	}
	return nil
}

// history returns what is known about the log without reading it.
func (o *Opener) history() logscan.History {
	h := logscan.History{
		Dir:           o.cfg.Dir.CommitLogDir(),
		CleanShutdown: o.onDisk.CleanShutdown,
		DurableOffset: noOffset, // unknown, unless the checkpoint has offsets
		DurableMs:     o.loadedCheckpoint.CommitLogMs,
		Skipped:       o.skippedEarlier,
	}
	if o.loadedCheckpoint.Positions.Known {
		h.DurableOffset = o.loadedCheckpoint.Positions.LogDurable
	}
	return h
}

// scan verifies the log from o.start on, and sets o.found. It fails if a record uses an unsupported
// feature.
func (o *Opener) scan() ([]logscan.FileScan, error) {
	o.found.dispatchedBelow, o.found.indexedBelow = math.MaxInt64, math.MaxInt64
	options := o.scanOptions()
	options.NewVisitor = o.newVisitor
	scans, err := logscan.Scan(o.Log.Files()[o.start.FileIndex:], options)
	if err != nil {
		return nil, err
	}
	if o.found.unsupported != "" {
		return nil, &handover.UnsupportedError{Feature: o.found.unsupported, Path: o.logFileAt(o.found.unsupportedAt)}
	}
	return scans, nil
}

// scanOptions returns the options for verifying the log from o.start on.
func (o *Opener) scanOptions() logscan.Options {
	scanFiles := len(o.onDisk.LogFiles) - o.start.FileIndex
	scanBytes := int64(scanFiles) * o.cfg.Log.Files.FileBytes
	options := logscan.Options{
		VerifyFrom:  o.start.VerifyFrom,
		Workers:     o.cfg.Workers,
		ExpectedEnd: max(o.queuedEnd, o.loadedCheckpoint.Positions.LogDurable),
		History:     o.history(),
		OnProgress:  service.Progress(o.cfg.Logger, "verifying the commit log", scanBytes),
	}
	if o.onDisk.UncheckedSkipped != nil {
		options.History.Skipped = nil // see CheckSkipped
	}
	if !o.onDisk.CleanShutdown {
		// After a crash, the dispatcher may read the log again from o.start.DispatchFrom. Keep the
		// start of that part in the page cache, and drop later data once it is verified.
		options.DropFrom = o.start.DispatchFrom + o.cfg.Log.ColdAfterBytes/2
		options.Drop = o.Log.DropScanned
	}
	return options
}

// logFileAt returns the path of the file that holds a log offset.
func (o *Opener) logFileAt(offset int64) string {
	position := (offset - o.Log.MinOffset()) % o.cfg.Log.Files.FileBytes
	return filepath.Join(o.cfg.Dir.CommitLogDir(), segment.FileName(offset-position))
}

// reportScans records in o.result how much of the log was verified, and why.
func (o *Opener) reportScans(scans []logscan.FileScan) {
	r := &o.result
	r.Reason = o.start.Reason
	r.Files = len(o.onDisk.LogFiles)
	r.FilesScanned = len(scans)
	if len(scans) > 0 {
		r.StartOffset = scans[0].Base + scans[0].OmittedBytes
	}
	for _, scan := range scans {
		for _, run := range scan.ValidRuns {
			r.BytesScanned += run.To - run.From
			r.RecordsScanned += run.RecordCount
		}
	}
}
