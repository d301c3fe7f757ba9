package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"commitlab/engine"
)

// The functions in this file set the engine options that a scenario needs, unless the configuration
// has set them. They return an error if an option contradicts what the scenario measures.

// needLog requires the given flush mode, and turns dispatch off unless it was explicitly set to on.
func needLog(o *Options, flush engine.FlushMode) error {
	o.DisableDispatch = !o.dispatchOn
	return needFlush(o, flush)
}

func needFlush(o *Options, mode engine.FlushMode) error {
	if o.Flush != "" && o.Flush != mode {
		return fmt.Errorf("option flush: got %s, want %s, which is the mode that this scenario measures", o.Flush, mode)
	}
	o.Flush = mode
	return nil
}

func needDispatch(o *Options) error {
	if o.DisableDispatch || o.DisableIndex {
		return errors.New("options dispatch and index must be on, because this scenario needs the consume queues and the index")
	}
	return nil
}

// needRebuild makes recovery dispatch the whole commit log. RocketMQ's recovery rules would skip
// the older files.
func needRebuild(o *Options) error {
	o.RecoverFrom = engine.RecoverFirst
	return needDispatch(o)
}

// needSmallFiles uses small commit log files so that they fill quickly, and turns dispatch off
// unless it was explicitly set to on.
func needSmallFiles(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 4<<20)
	o.DisableDispatch = !o.dispatchOn
	return nil
}

// needRecovery uses a file size that spreads the stored messages over several commit log files.
func needRecovery(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 64<<20)
	return needDispatch(o)
}

// needDestroy makes files expire immediately but keeps the store from deleting them until the
// scenario asks.
func needDestroy(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 256<<20)
	o.DisableDispatch = !o.dispatchOn
	o.FileReserved = cmp.Or(o.FileReserved, time.Millisecond)
	o.DeleteWhen = cmp.Or(o.DeleteWhen, fmt.Sprintf("%02d", (time.Now().Hour()+12)%24)) // 12 hours from now
	o.DeleteFileInterval = cmp.Or(o.DeleteFileInterval, time.Millisecond)
	o.CleanInterval = cmp.Or(o.CleanInterval, 100*time.Millisecond) // retry interval for files that readers hold
	o.DestroyForceAfter = cmp.Or(o.DestroyForceAfter, 500*time.Millisecond)
	return nil
}
