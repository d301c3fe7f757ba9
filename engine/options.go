package engine

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/option"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/stats"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Options are the settings of a store: plain data, nested by the package that they act
// in, flat in JSON and on a command line. The zero value of a field means its default, and
// all defaults together are the configuration that measures best ("tuned"). Sizes are
// bytes, times milliseconds, pages 4096 bytes.
type Options struct {
	LogSettings
	FileSettings
	QueueSettings
	IndexSettings
	RetentionSettings
	RecoverySettings

	// MaxBodyBytes limits the body of a message. Default 4 MiB.
	MaxBodyBytes int64 `json:"maxBodyBytes"`
	// MaxQueryMessages is how many messages a query by key returns at most, also if its own
	// limit is higher. Default 0: only its own limit counts.
	MaxQueryMessages int64 `json:"maxQueryMessages"`
	// Dispatch "on" follows the log and builds consume queues and index, so that
	// messages are found by queue, time and key. With "off" they are only found
	// by physical offset; a later Open with "on" builds what is missing.
	Dispatch string `json:"dispatch"`
	// MaxDispatchLagMs refuses puts while a message has waited longer than this for its
	// consume queue, because the disk is full or the store does not keep up. Default 0: puts
	// are never refused for that.
	MaxDispatchLagMs int64 `json:"maxDispatchLagMs"`
	// DelayLevels are the delays of delayed messages, level 1 first.
	DelayLevels string `json:"delayLevels"`

	// ByHand opens the store for an operator's tool: it deletes files only when asked to, and
	// delivers no delayed messages. Ages are judged by the clock as it is now. A store that
	// was last opened with Replicated keeps that option.
	ByHand bool `json:"-"`
	// Replicated is for a program that copies the messages elsewhere: they are found by queue,
	// key and time only once the program has called Confirm for them, so that no reader sees
	// what the copy lacks. Until then their files stay, whatever the retention. It is
	// RocketMQ's duplicationEnable.
	Replicated bool `json:"-"`
	// Progress, if not nil, is called by Open with how far it is, several times a second
	// at most and never concurrently. It must not call the store.
	Progress func(RecoveryProgress) `json:"-"`
	// Readable, if not nil, is called by the dispatcher with a log offset: the messages
	// below can be read by queue and key. Calls are in order and never concurrent, one
	// after each batch of at most 16 messages; there is none for what Open dispatches.
	// Dispatch waits for the call: it must return at once and not call the store.
	Readable func(offset int64) `json:"-"`

	// Logger gets warnings. Default slog.Default().
	Logger *slog.Logger `json:"-"`
	// Mapper and Disk replace the operating system in tests.
	Mapper mmap.Mapper  `json:"-"`
	Disk   segment.Disk `json:"-"`
	// OnDestroy, if not nil, is called with each step of taking a file down, by the
	// goroutine that took it. It must not block.
	OnDestroy func(segment.DestroyStep) `json:"-"`
	// OnStep, if not nil, is called with each step of the store's services, by the
	// goroutine that took it. It must not block.
	OnStep func(service.StepReport) `json:"-"`
	// DiskUsage replaces the operating system in tests.
	DiskUsage func(path string) (fsutil.DiskUsage, error) `json:"-"`
	// MapCountLimit replaces the operating system in tests: how many mappings a
	// process may have.
	MapCountLimit func() (int, error) `json:"-"`
}

// The settings of the packages below, by the names that they have in Options.
type (
	LogSettings      = commitlog.Settings
	FileSettings     = segment.Settings
	QueueSettings    = consumequeue.Settings
	IndexSettings    = index.Settings
	RecoverySettings = recovery.Settings
)

// Values of options; those of types are in package segment.
const (
	LockMutex   = commitlog.LockMutex
	LockSpin    = commitlog.LockSpin
	ClockCoarse = commitlog.ClockCoarse
	ClockExact  = commitlog.ClockExact
	FlushAsync  = commitlog.FlushAsync
	FlushSync   = commitlog.FlushSync
	On          = option.On
	Off         = option.Off
)

// ErrOption is wrapped by the error for each bad option.
var ErrOption = option.ErrBad

// Resolve returns o with all defaults filled in. It reports every bad value,
// joined in one error; the result is then not usable.
func (o Options) Resolve() (Options, error) {
	r := &option.Resolver{}
	r.Size("maxBodyBytes", &o.MaxBodyBytes, message.DefaultMaxBodyBytes, 1, 1<<30)
	r.Size("maxQueryMessages", &o.MaxQueryMessages, 0, 0, 1<<31)
	option.Word(r, "dispatch", &o.Dispatch, On, Off)
	r.Size("maxDispatchLagMs", &o.MaxDispatchLagMs, 0, 0, 1<<40)
	if o.DelayLevels == "" {
		o.DelayLevels = message.DefaultDelayLevels
	}
	if _, err := message.ParseDelayLevels(o.DelayLevels); err != nil {
		r.Reject("delayLevels", o.DelayLevels, "delays such as 1s 5m 2h 3d, one space between them; "+err.Error())
	}
	o.RetentionSettings.Resolve(r)
	o.LogSettings.Resolve(r, o.MaxBodyBytes, o.Destroy == segment.DestroyRecycle)
	o.FileSettings.Resolve(r, o.CommitLogFileBytes, o.SyncPath, o.Flush == FlushSync)
	o.QueueSettings.Resolve(r)
	o.IndexSettings.Resolve(r)
	o.RecoverySettings.Resolve(r)
	if o.Destroy == segment.DestroyRecycle && o.AppendCRC == Off {
		r.Reject("appendCRC", o.AppendCRC, "on, with destroy recycle: only a checksum over the whole record tells a torn record from older bytes of the file")
	}
	if o.MaxLogBytes != 0 && o.MaxLogBytes < o.CommitLogFileBytes { // the last file never goes
		r.Reject("maxLogBytes", o.MaxLogBytes, fmt.Sprintf("0, or at least commitLogFileBytes (%d)", o.CommitLogFileBytes))
	}

	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Mapper == nil {
		o.Mapper = mmap.OS
	}
	if o.Disk == nil {
		o.Disk = segment.OSDisk{}
	}
	return o, r.Err()
}

// ResolveFor is Resolve for the store in dir, which it inspects and does not change. File sizes
// that o leaves zero are taken from the files, and one that contradicts them is a bad option. If
// the directory uses a feature that this store does not have, the error is an *UnsupportedError.
func (o Options) ResolveFor(dir string) (Options, error) {
	unsupported, err := storedir.Layout(dir).Unsupported()
	if err != nil {
		return o, err
	}
	for _, u := range unsupported {
		if u.Feature != storedir.LogElsewhere {
			return o, u
		}
		if o.Damage != DamageSkip && o.Damage != DamageTruncate {
			return o, fmt.Errorf("%w (if the files are lost, option damage: skip or truncate)", u)
		}
	}
	found, err := storedir.Layout(dir).Sizes(index.Layout{Slots: cmp.Or(o.IndexSlots, index.DefaultSlots), Items: cmp.Or(o.IndexItems, index.DefaultItems)})
	if err != nil {
		return o, err
	}
	o.CommitLogFileBytes = cmp.Or(o.CommitLogFileBytes, found.CommitLog.Value)
	o.ConsumeQueueFileBytes = cmp.Or(o.ConsumeQueueFileBytes, found.ConsumeQueue.Value)
	if o.ConsumeQueueExt != On { // its files are never opened
		found.ConsumeQueueExt = storedir.Size{}
	}
	o.ConsumeQueueExtFileBytes = cmp.Or(o.ConsumeQueueExtFileBytes, found.ConsumeQueueExt.Value)
	o.IndexSlots = cmp.Or(o.IndexSlots, int(found.IndexSlots.Value))
	o.IndexItems = cmp.Or(o.IndexItems, int(found.IndexItems.Value))
	if o, err = o.Resolve(); err != nil {
		return o, err
	}
	r := &option.Resolver{}
	match := func(name string, set int64, found storedir.Size) {
		if found.Value != 0 && found.Value != set {
			r.Reject(name, set, fmt.Sprintf("%d, as in %s, or 0 to use the size of the existing files", found.Value, found.Path))
		}
	}
	match("commitLogFileBytes", o.CommitLogFileBytes, found.CommitLog)
	match("consumeQueueFileBytes", o.ConsumeQueueFileBytes, found.ConsumeQueue)
	match("consumeQueueExtFileBytes", o.ConsumeQueueExtFileBytes, found.ConsumeQueueExt)
	match("indexSlots", int64(o.IndexSlots), found.IndexSlots)
	match("indexItems", int64(o.IndexItems), found.IndexItems)
	return o, r.Err()
}

// ms is a duration in milliseconds.
func ms(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// commitLog returns what the commit log needs, of resolved options.
func (o Options) commitLog(optional *stats.Optional, reaper *segment.Reaper) commitlog.Options {
	files := segment.FilesOf(o.FileSettings)
	files.FileBytes, files.Shelve = o.CommitLogFileBytes, o.ColdRead != segment.ColdPread
	files.Mapper, files.Disk, files.Optional, files.Reaper = o.Mapper, o.Disk, optional, reaper
	return commitlog.Options{Settings: o.LogSettings, Files: files, Logger: o.Logger, OnStep: o.OnStep}
}

// derivedFiles describes the files of queues and index. Their blocks are reserved, so that a
// full disk is an error and no fault, but not many more than are used. Pages are loaded one
// at a time when they are needed, so that the writer waits for no others.
func (o Options) derivedFiles(optional *stats.Optional, reaper *segment.Reaper) segment.Options {
	return segment.Options{
		Settings: segment.Settings{
			Allocate: segment.Stepwise, Populate: segment.PopulateNone, WarmUp: segment.WarmUpNone, MemoryLock: segment.LockNone, Advise: segment.AdviseNormal,
		},
		Writing: segment.AdviseRandom, SyncLater: true,
		Mapper: o.Mapper, Disk: o.Disk, Optional: optional, Reaper: reaper,
	}
}

// consumeQueue returns the part of resolved options that consume queues need.
func (o Options) consumeQueue(optional *stats.Optional, reaper *segment.Reaper, clean bool) consumequeue.Options {
	files := o.derivedFiles(optional, reaper)
	files.FileBytes, files.Unclean = o.ConsumeQueueFileBytes, !clean
	return consumequeue.Options{Files: files, SyncPath: segment.SyncMsync, Clean: clean, Logger: o.Logger}
}

// index returns the part of resolved options that the index needs.
func (o Options) index(optional *stats.Optional, reaper *segment.Reaper, clean bool, durableMs int64, wake func()) index.Options {
	files := o.derivedFiles(optional, reaper)
	files.Advise, files.Writing, files.Unclean = segment.AdviseNormal, "", !clean
	if o.IndexHugePages == On {
		files.Advise = segment.AdviseHugePage
	}
	return index.Options{
		Slots: o.IndexSlots, Items: o.IndexItems, Files: files,
		Unclean: !clean, DurableMs: durableMs, Wake: wake, Logger: o.Logger,
	}
}
