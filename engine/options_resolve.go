package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"commitlab/engine/internal/budget"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/logging"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// ErrOption is wrapped by every error about an invalid option.
var ErrOption = errors.New("bad option")

// Resolve returns o with all defaults filled in. If any values are invalid, the error lists all of
// them and the returned options must not be used. Open resolves its options itself, and then also
// adapts the default file sizes to the volume.
func (o Options) Resolve() (Options, error) { return o.resolveNew(retention.Disk{}) }

// resolveNew is Resolve for a new store on a volume, which is zero if it is unknown.
func (o Options) resolveNew(volume retention.Disk) (Options, error) {
	o, err := o.resolve(volume)
	return o, errors.Join(err, o.checkLogFilesFit(volume)) // report all invalid options at once
}

// resolve fills in all defaults and validates the options. Unlike resolveNew, it accepts log files
// that are too large for MaxLogBytes or the volume.
func (o Options) resolve(volume retention.Disk) (Options, error) {
	r := &resolver{}
	o.resolveRetention(r)
	o.defaultFileSizes(volume)
	o.resolveLog(r)
	o.resolveFiles(r)
	o.resolveQueues(r)
	o.resolveIndex(r)
	oneOfOrFirst(r, "onCorruption", &o.OnCorruption, CorruptionReject, CorruptionSkip, CorruptionTruncate)
	oneOfOrFirst(r, "onMissingQueue", &o.OnMissingQueue, MissingQueueReject, MissingQueueRebuild, MissingQueueDelete)
	oneOfOrFirst(r, "recoverFrom", &o.RecoverFrom, RecoverDurable, RecoverFirst)
	o.recoveryWorkers = cmp.Or(o.recoveryWorkers, runtime.GOMAXPROCS(0))
	o.Logger = cmp.Or(o.Logger, logging.Default())
	if o.mapper == nil {
		o.mapper = mmap.OS
	}
	if o.disk == nil {
		o.disk = segment.OSDisk{}
	}
	return o, errors.Join(r.errs...)
}

// recordOverheadBytes is an upper bound on the size of a record without its body.
const recordOverheadBytes = 64 << 10

// transientBufferBytes returns the size of each transient buffer. A buffer fits the largest record,
// and holds data of only one file.
func (o Options) transientBufferBytes() int64 {
	return min(max(8<<20, o.MaxBodyBytes+recordOverheadBytes), o.CommitLogFileBytes)
}

// resolveLog fills in and validates the options for writing and flushing the commit log.
func (o *Options) resolveLog(r *resolver) {
	defaultMinMax(r, "commitLogFileBytes", &o.CommitLogFileBytes, retention.StandardFileBytes, 4096, math.MaxInt32)
	defaultMinMax(r, "maxBodyBytes", &o.MaxBodyBytes, message.DefaultMaxBodyBytes, 1, 1<<30)
	r.defaultDuration("appendStallTimeout", &o.AppendStallTimeout, time.Second)

	oneOfOrFirst(r, "flush", &o.Flush, FlushAsync, FlushSync)
	if o.Flush == FlushSync { // syncPath then defaults to SyncPwrite instead of SyncMsync
		o.SyncPath = cmp.Or(o.SyncPath, SyncPwrite)
	}
	oneOfOrFirst(r, "syncPath", &o.SyncPath, SyncMsync, SyncPwrite)
	r.defaultDuration("flushInterval", &o.FlushInterval, 500*time.Millisecond)
	defaultMinMax(r, "flushLeastPages", &o.FlushLeastPages, 0, 0, 1<<20)
	r.defaultDuration("flushThoroughInterval", &o.FlushThoroughInterval, 10*time.Second)
	r.defaultDuration("putTimeout", &o.PutTimeout, 5*time.Second)

	defaultMinMax(r, "transientBuffers", &o.TransientBuffers, 4, 2, 1<<10)
	r.defaultDuration("commitInterval", &o.CommitInterval, 200*time.Millisecond)
}

// resolveFiles fills in and validates the options for allocating, mapping and caching log files. It
// must run after resolveLog, because its defaults depend on SyncPath.
func (o *Options) resolveFiles(r *resolver) {
	// oneOfOrFirst defaults to the first value listed, so set any other default before calling it.
	if o.SyncPath == SyncPwrite {
		o.Populate = cmp.Or(o.Populate, PopulateNone)
	}
	oneOfOrFirst(r, "allocate", &o.Allocate, AllocateFallocate, AllocateSparse)
	oneOfOrFirst(r, "populate", &o.Populate, PopulateWindow, PopulateNone)
	oneOfOrFirst(r, "advise", &o.Advise, AdviseNormal, AdviseRandom, AdviseSequential, AdviseWillNeed, AdviseHugePage)
	oneOfOrFirst(r, "coldRead", &o.ColdRead, ColdDirect, ColdFault)

	const assumedMemoryBytes = 4 << 30 // if the system does not report its memory
	memory, _ := mmap.Memory()
	defaultMinMax(r, "memoryBytes", &o.MemoryBytes, cmp.Or(memory, assumedMemoryBytes), 1<<20, 1<<50)
	window := defaultPopulateWindow(o.CommitLogFileBytes, o.MemoryBytes)
	defaultMinMax(r, "populateWindowBytes", &o.PopulateWindowBytes, window, commitlog.StrideBytes, 1<<31)
	recent := budget.RecentLogBytes(o.MemoryBytes, o.managesPageCache())
	defaultMinMax(r, "coldAfterBytes", &o.ColdAfterBytes, recent, 1, 1<<50)
}

// defaultPopulateWindow returns the default of PopulateWindowBytes, which limits how far ahead of
// the writer pages are faulted in. A wide window absorbs bursts of puts, but cannot reach past the
// next file. In little memory it must be narrow. Reclaim then often meets dirty pages, and each time
// makes the kernel write all of them, including the empty ones of the window.
func defaultPopulateWindow(fileBytes, memoryBytes int64) int64 {
	forFiles := min(max(fileBytes/16, 16<<20), 64<<20)
	window := max(min(forFiles, memoryBytes/32), 2*commitlog.StrideBytes)
	return window - window%commitlog.StrideBytes // round down to a multiple
}

// resolveQueues fills in and validates the options of the consume queues and the delay levels.
func (o *Options) resolveQueues(r *resolver) {
	const entryBytes = consumequeue.EntryBytes
	defaultMinMax(r, "consumeQueueFileBytes", &o.ConsumeQueueFileBytes, standardQueueEntries*entryBytes,
		entryBytes, 1<<31-entryBytes)
	// Round up to a whole number of entries.
	o.ConsumeQueueFileBytes = (o.ConsumeQueueFileBytes + entryBytes - 1) / entryBytes * entryBytes
	defaultMinMax(r, "consumeQueueExtFileBytes", &o.ConsumeQueueExtFileBytes, standardExtFileBytes,
		consumequeue.MinExtFileBytes, math.MaxInt32)
	r.defaultDuration("flushIntervalConsumeQueue", &o.FlushIntervalConsumeQueue, time.Second)
	r.defaultDuration("flushConsumeQueueThoroughInterval", &o.FlushConsumeQueueThoroughInterval, time.Minute)
	defaultMinMax(r, "maxMappedQueues", &o.MaxMappedQueues, 256, 1, AllQueues)
	fillIn(&o.DelayLevels, &o.filledIn.delayLevels, message.DefaultDelayLevels)
	if _, err := message.ParseDelayLevels(o.DelayLevels); err != nil {
		const expected = "delays separated by single spaces, such as 1s 5m 2h 3d; "
		r.reject("delayLevels", o.DelayLevels, expected+err.Error())
	}
}

// resolveIndex fills in and validates the numbers of slots and items. They share the room after the
// header of an index file, which must be smaller than 2 GiB.
func (o *Options) resolveIndex(r *resolver) {
	const roomBytes = math.MaxInt32 - index.HeaderBytes
	const leastItems = 2
	const mostSlots = (roomBytes - leastItems*index.ItemBytes) / index.SlotBytes
	defaultMinMax(r, "indexSlots", &o.IndexSlots, index.DefaultSlots, 1, mostSlots)
	mostItems := (roomBytes - o.IndexSlots*index.SlotBytes) / index.ItemBytes
	defaultMinMax(r, "indexItems", &o.IndexItems, index.DefaultItems, leastItems, mostItems)
}

// resolveRetention fills in and validates the options for deleting old files.
func (o *Options) resolveRetention(r *resolver) {
	fillIn(&o.FileReserved, &o.filledIn.fileReserved, defaultFileReserved)
	r.defaultDuration("fileReserved", &o.FileReserved, defaultFileReserved)
	fillIn(&o.DeleteWhen, &o.filledIn.deleteWhen, "04") // the hour from 4 a.m.
	if _, err := retention.ParseHours(o.DeleteWhen); err != nil {
		r.reject("deleteWhen", o.DeleteWhen, err.Error())
	}
	defaultMinMax(r, "maxLogBytes", &o.MaxLogBytes, 0, 0, math.MaxInt64) // 0 means no limit
	const diskMaxUsedPercent = 75
	fillIn(&o.DiskMaxUsedPercent, &o.filledIn.diskMaxUsedPercent, diskMaxUsedPercent)
	defaultMinMax(r, "diskMaxUsedPercent", &o.DiskMaxUsedPercent, diskMaxUsedPercent, 1, 100)
	defaultMinMax(r, "diskCleanForciblyPercent", &o.DiskCleanForciblyPercent, 0, 0, 100) // 0 means never
	defaultMinMax(r, "diskWarningPercent", &o.DiskWarningPercent, 90, 1, 100)
	r.defaultDuration("cleanInterval", &o.CleanInterval, 10*time.Second)
	r.defaultDuration("deleteFileInterval", &o.DeleteFileInterval, 100*time.Millisecond)
	r.defaultDuration("destroyForceAfter", &o.DestroyForceAfter, 0) // deprecated, and only validated
	oneOfOrFirst(r, "destroy", &o.Destroy, DestroyBackground, DestroyBlocking)
}

// resolveForDir is like Resolve for the store in dir, which it reads but does not change. File
// sizes that are zero in o are taken from the existing files, and a size that contradicts them is
// an error. Other options that are not set get their remembered values. If the directory uses an
// unsupported RocketMQ feature, the error is an *UnsupportedError.
func (o Options) resolveForDir(dir storedir.Layout) (Options, error) {
	if err := o.checkSupported(dir); err != nil {
		return o, err
	}
	if err := o.adoptMemory(dir); err != nil {
		return o, err
	}
	sizesChosen := o.choosesFileSizes()
	existing, err := o.adoptFileSizes(dir)
	if err != nil {
		return o, err
	}
	hasLogFiles := existing.CommitLog.Value != 0
	if !hasLogFiles {
		o, err = o.resolveNew(o.volumeOf(dir))
	} else { // existing files are accepted even if they are too large for the limits
		o, err = o.resolve(o.volumeOf(dir))
	}
	if err != nil {
		return o, err
	}
	o.adoptRetention(!hasLogFiles && !o.memory.outdated && hasNeverStored(dir))
	if sizesChosen {
		o.rememberFileSizes()
	}
	return o, o.checkSizesMatch(existing)
}

// checkSupported returns an *UnsupportedError if dir uses an unsupported RocketMQ feature.
func (o Options) checkSupported(dir storedir.Layout) error {
	unsupported, err := handover.Unsupported(dir)
	if err != nil {
		return err
	}
	acceptsLoss := o.OnCorruption == CorruptionSkip || o.OnCorruption == CorruptionTruncate
	for _, u := range unsupported {
		if u.Feature != handover.LogElsewhere {
			return u
		}
		// Log files are missing from dir. They are either in another directory, which is
		// unsupported, or lost, which the user may accept.
		if !acceptsLoss {
			return fmt.Errorf("%w (if the files are in another directory, move or link them into %s; "+
				"if they have expired or are lost, set option onCorruption to skip or truncate)", u, dir.CommitLogDir())
		}
	}
	return nil
}

// A resolver collects the errors for invalid options, so that all are reported at once.
type resolver struct{ errs []error }

func (r *resolver) reject(name string, got any, expected string) {
	r.errs = append(r.errs, fmt.Errorf("%w %s: got %v, expected %s", ErrOption, name, got, expected))
}

// maxDurationHours limits duration options to about 34 years, so that sums of them cannot overflow.
const maxDurationHours = 300_000

// defaultDuration sets a zero duration option to its default. It reports an error if a non-zero
// value is out of range.
func (r *resolver) defaultDuration(name string, v *time.Duration, byDefault time.Duration) {
	if *v == 0 {
		*v = byDefault
	} else if *v < time.Millisecond || *v > maxDurationHours*time.Hour {
		r.reject(name, *v, fmt.Sprintf("1ms to %dh", maxDurationHours))
	}
}

// fillIn sets a remembered option that is zero to its default, and notes that in filledIn.
func fillIn[T comparable](option, filledIn *T, byDefault T) {
	var zero T
	if *option == zero {
		*option, *filledIn = byDefault, byDefault
	}
}

// defaultMinMax replaces a zero number with its default and checks that the result is in [least,
// most].
func defaultMinMax[T int | int64](r *resolver, name string, v *T, byDefault, least, most T) {
	*v = cmp.Or(*v, byDefault)
	if *v < least || *v > most {
		r.reject(name, *v, fmt.Sprintf("%d to %d", least, most))
	}
}

// oneOfOrFirst sets an empty option to its default, which is the first allowed value. It reports an
// error if the option is not one of the allowed values.
func oneOfOrFirst[T ~string](r *resolver, name string, v *T, allowed ...T) {
	*v = cmp.Or(*v, allowed[0])
	if !slices.Contains(allowed, *v) {
		names := make([]string, len(allowed))
		for i, a := range allowed {
			names[i] = string(a)
		}
		r.reject(name, *v, strings.Join(names, ", "))
	}
}
