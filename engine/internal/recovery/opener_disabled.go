package recovery

import (
	"errors"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
)

// mustTruncateDisabled reports whether recovery must truncate the files of a disabled index or of
// disabled queues. An earlier run may have left such files. If the log shrinks, they could point
// past its end.
func (o *Opener) mustTruncateDisabled() bool {
	logMayShrink := !o.onDisk.CleanShutdown || len(o.End.Corruptions) > 0
	indexDisabled := o.Index == nil // always true if the queues are disabled
	return indexDisabled && logMayShrink
}

// checkDisabledParts verifies that the disabled index and queue files can be loaded, if recovery
// will have to truncate them. An error is thus reported before the directory is changed.
func (o *Opener) checkDisabledParts() error {
	if !o.mustTruncateDisabled() {
		return nil
	}
	keyIndex, err := o.openDisabledIndex()
	if err != nil {
		return err
	}
	if err := errors.Join(keyIndex.Unavailable(), keyIndex.Close()); err != nil {
		return err
	}
	if o.Queues != nil { // only the index is disabled
		return nil
	}
	queues, err := o.openDisabledQueues()
	if err != nil {
		return err
	}
	queues.Close()
	_, err = o.cfg.Dir.LoadDeletedTopics() // this list is truncated with the queues
	return err
}

// truncateDisabledParts truncates the index and the consume queues to the end of the log even
// though the options disable them. It adjusts the list of deleted topics in the same way.
//
// A later Open may enable them again. It would trust their stale entries, which by then could point
// at new records.
func (o *Opener) truncateDisabledParts(next *storedir.Checkpoint) error {
	if !o.mustTruncateDisabled() {
		return nil
	}
	if err := o.truncateDisabledIndex(next); err != nil {
		return err
	}
	if o.Queues != nil { // only the index is disabled
		return nil
	}
	deleted, err := o.cfg.Dir.LoadDeletedTopics()
	if err != nil {
		return err
	}
	if _, err := dispatch.TruncateDeletions(o.cfg.Dir, deleted, o.End.Offset); err != nil {
		return err
	}
	return o.truncateDisabledQueues()
}

// truncateDisabledIndex truncates the index, if there is one, and adjusts the next checkpoint.
func (o *Opener) truncateDisabledIndex(next *storedir.Checkpoint) error {
	if !fsutil.MayExist(o.cfg.Dir.IndexDir()) {
		return nil
	}
	keyIndex, err := o.openDisabledIndex()
	if err != nil {
		return err
	}
	if err := truncateIndex(keyIndex, o.End.Offset); err != nil {
		o.cfg.Logger.Warn("the index could not be truncated and was removed; the next Open with the index enabled rebuilds it from the commit log",
			"err", err)
	}
	next.IndexMs = keyIndex.DurableMs()
	// The last record may be only partly indexed, so the checkpoint must not count any as indexed.
	next.Positions.Indexed, next.Positions.IndexEnd = 0, noOffset
	return errors.Join(keyIndex.Unavailable(), keyIndex.Close())
}

// truncateDisabledQueues truncates and syncs the consume queues, if there are any.
func (o *Opener) truncateDisabledQueues() error {
	if !fsutil.MayExist(o.cfg.Dir.ConsumeQueueDir()) {
		return nil
	}
	queues, err := o.openDisabledQueues()
	if err != nil {
		return err
	}
	defer queues.Close()
	if err := truncateQueues(queues, o.End.Offset); err != nil {
		return err
	}
	// Dispatch is disabled, so there is no dispatcher to quarantine a queue with a corrupt file.
	skipQuarantine := func(consumequeue.NamedQueue, error) {}
	_, err = queues.Sync(consumequeue.Everything, skipQuarantine)
	return err
}

func (o *Opener) openDisabledQueues() (*consumequeue.Table, error) {
	return consumequeue.LoadTable(o.cfg.Dir.ConsumeQueueDir(), o.queueOptions())
}

func (o *Opener) openDisabledIndex() (*index.Set, error) {
	return index.Load(o.cfg.Dir.IndexDir(), o.indexOptions())
}
