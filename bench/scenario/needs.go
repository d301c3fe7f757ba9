package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"commitlab/engine"
)

// The functions below fill in the options that a scenario needs and the
// configuration leaves open; an option that contradicts what the scenario measures
// is an error.

// needLog leaves dispatch out unless it was set.
func needLog(o *Options, flush engine.FlushMode) error {
	o.DisableDispatch = !o.dispatchOn
	return needFlush(o, flush)
}

func needFlush(o *Options, mode engine.FlushMode) error {
	if o.Flush != "" && o.Flush != mode {
		return fmt.Errorf("option flush: got %s, want %s: that is what the scenario measures", o.Flush, mode)
	}
	o.Flush = mode
	return nil
}

func needDispatch(o *Options) error {
	if o.DisableDispatch || o.DisableIndex {
		return errors.New("options dispatch and index: got off, want on: that is what the scenario measures")
	}
	return nil
}

// needRebuild has all of the log dispatched: RocketMQ's rules would leave out what lies
// before the files that it verifies.
func needRebuild(o *Options) error {
	o.RecoverFrom = engine.RecoverFirst
	return needDispatch(o)
}

// needSmallFiles has files roll often and leaves dispatch out.
func needSmallFiles(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 4<<20)
	o.DisableDispatch = !o.dispatchOn
	return nil
}

// needRecovery has the byte budget spread over several log files.
func needRecovery(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 64<<20)
	return needDispatch(o)
}

// needCold has every record read by the way that the option coldRead names, and
// the kernel read no more than it is asked for.
func needCold(o *Options) error {
	o.Advise = cmp.Or(o.Advise, engine.AdviseRandom)
	o.ColdAfterBytes = cmp.Or(o.ColdAfterBytes, 1)
	return needDispatch(o)
}

// needDestroy has files expire at once, but deleted only on request.
func needDestroy(o *Options) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 256<<20)
	o.DisableDispatch = !o.dispatchOn
	o.FileReserved = cmp.Or(o.FileReserved, time.Millisecond)
	o.DeleteWhen = cmp.Or(o.DeleteWhen, fmt.Sprintf("%02d", (time.Now().Hour()+12)%24)) // not within the next hours
	o.DeleteFileInterval = cmp.Or(o.DeleteFileInterval, time.Millisecond)
	o.CleanInterval = cmp.Or(o.CleanInterval, 100*time.Millisecond) // how often held files are tried again
	o.DestroyForceAfter = cmp.Or(o.DestroyForceAfter, 500*time.Millisecond)
	return nil
}

// rollingFiles is how many files the log of a retention scenario may have.
const rollingFiles = 4

// needRolling keeps the log to a few small files. Without dispatch append is the
// only bystander.
func needRolling(o *Options, flush engine.FlushMode) error {
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, 64<<20)
	o.MaxLogBytes = cmp.Or(o.MaxLogBytes, rollingFiles*o.CommitLogFileBytes)
	o.DeleteFileInterval = cmp.Or(o.DeleteFileInterval, 10*time.Millisecond)
	if err := needFlush(o, flush); err != nil || o.DisableDispatch {
		return err
	}
	return needDispatch(o)
}
