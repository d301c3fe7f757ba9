package engine

import (
	"log/slog"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Options configure a store. The zero value of a field selects its default. The benchmarks call the
// default configuration "tuned". Sizes are in bytes. A duration must be at least one millisecond.
// In the field comments, "RocketMQ:" names the corresponding broker setting.
//
// Most programs need only the first five fields. The next group selects the techniques that the lab
// compares. The rest is for fine tuning, and for matching the settings of a RocketMQ broker.
//
// # Remembered options
//
// A store remembers the options that shape its files or decide when its messages are delivered and
// expire, so that a tool can open it with Options{}. If such an option is zero, or is a default that
// [Options.Resolve] has filled in, the value that was last set applies. These are FileReserved,
// DeleteWhen, DiskMaxUsedPercent, DelayLevels, Replicated, ConsumeQueueExt, DisableIndex, IndexTags and
// the sizes of the files. ForgetOptions returns them to their defaults. The store forgets them all when
// RocketMQ has had the directory.
//
// All other options apply only until Close. That includes MaxLogBytes and DiskCleanForciblyPercent,
// so a program that does not set them never deletes an unexpired message.
//
// # Names
//
// In error messages, loadgen's --set flag and benchmark study files, option names start with a
// lower-case letter, as in flushInterval=500ms. A field such as DisableIndex is written as
// index=off.
type Options struct {
	// What most programs set

	// Flush selects whether a put waits until its message is on disk. Default: FlushAsync.
	// RocketMQ: flushDiskType.
	Flush FlushMode
	// MaxLogBytes limits the size of the records in the commit log. Above it, the oldest file is
	// deleted even if it has not expired, but only if three quarters of the limit remain. Leave
	// CommitLogFileBytes at zero, or choose at most a quarter of the limit. An existing store keeps
	// its file size, so its log can take two such files however low the limit is.
	//
	// Puts wait if they are faster than deletion. With such sizes, the log's files therefore exceed
	// the limit by at most three files, including the preallocated one, plus the puts in progress.
	// The exception is a file that must be kept: for undelivered delayed messages, unconfirmed
	// messages, stalled dispatch, or readers with DestroyBlocking.
	//
	// The consume queues and the index are not counted. They take 20 bytes per message and 21 per
	// key, plus up to two files for each queue and two for the index. Their files are deleted
	// shortly after those of the log. Default: no limit.
	MaxLogBytes int64
	// FileReserved is the retention time: a commit log file expires when its newest record is older
	// than this. Downtime and forward jumps of the system clock add to a record's age only after an
	// hour, so a clock that is briefly wrong does not expire every file. A record from a clock that was
	// not set, with a year before 2020, counts as stored when the next file with a later year began.
	//
	// An expired file is not deleted at once. It stays until the next hour in DeleteWhen, by default
	// 04:00 to 05:00, unless disk usage or MaxLogBytes requires its deletion earlier.
	//
	// The store remembers the retention time that this option last set, and a new store remembers
	// 72h. The default is the longer of that time and 72h.
	//
	// A store that RocketMQ has used remembers no retention time, and nor do the old stores that the
	// changelog names. Its owner may keep messages for longer than the default, so nothing expires
	// until this option is set once. Until then Open logs a warning, and [Store.Options] returns 0.
	//
	// Maximum: 300,000h, about 34 years. RocketMQ: fileReservedTime.
	FileReserved time.Duration
	// MemoryBytes is the memory that the store and its page cache can count on. It only determines
	// the defaults of PopulateWindowBytes and ColdAfterBytes. Default: the memory of the machine or
	// the cgroup, whichever is less.
	MemoryBytes int64
	// Logger receives the store's log messages. Warnings with the same message are limited to 10
	// per minute, and the number of the others is logged later. Default: warnings and errors go to
	// slog.Default(), and messages of lower levels are dropped.
	Logger *slog.Logger

	// The techniques that the lab compares

	// SyncPath selects the system calls that write the commit log to disk. Default: SyncMsync, or
	// SyncPwrite with FlushSync. RocketMQ: transientStorePoolEnable.
	SyncPath SyncPath
	// Allocate selects how a new file gets its disk blocks. Default: AllocateFallocate.
	Allocate Allocation
	// Populate selects which pages are faulted in before the writer reaches them.
	// Default: PopulateWindow, or PopulateNone with SyncPwrite.
	Populate PopulateMode
	// WarmUp writes one byte to every page of a new file. RocketMQ: warmMapedFileEnable, which
	// also implies MemoryLock and AdviseWillNeed.
	WarmUp bool
	// MemoryLock locks the current and the next commit log file, and any transient buffers, in
	// memory with mlock(2). Files that existed before Open are not locked. If RLIMIT_MEMLOCK is too
	// low, the store logs a warning and continues without the lock.
	MemoryLock bool
	// Advise is the madvise(2) hint for commit log files. Default: AdviseNormal.
	Advise Advice
	// ColdRead selects how to read records that are probably not in the page cache; see
	// ColdAfterBytes. Default: ColdDirect.
	ColdRead ColdRead
	// Destroy selects how a deleted file is unmapped and its space released.
	// Default: DestroyBackground.
	Destroy DestroyMode
	// MaxMappedQueues is the number of consume queues that may keep their files open and mapped.
	// The others collect new entries in memory and write them in batches. A queue that is idle for
	// FlushConsumeQueueThoroughInterval gives up its place. With [AllQueues] or ConsumeQueueExt,
	// every queue that has been used stays mapped, as in RocketMQ, whatever the limits of the
	// process. Otherwise all stores of the process together map at most as many queues as a quarter
	// of RLIMIT_NOFILE or vm.max_map_count. Default: 256.
	MaxMappedQueues int

	// Commit log

	// CommitLogFileBytes is the size of each commit log file. It cannot change once the directory
	// has files. A message or batch must fit in one file, and retention deletes only whole files.
	//
	// Default: the size of the existing files, or 1 GiB. If MaxLogBytes or the volume's room below
	// DiskWarningPercent is less than 8 GiB, the default is an eighth of that, rounded down to a
	// power of two. It is up to a quarter if MaxBodyBytes needs it, but at most 1/32 of a volume
	// below 64 MiB. The default files of the queues and the index then shrink too. [Store.Options]
	// returns the sizes, which a RocketMQ broker needs to open the directory.
	//
	// Open rejects a size of which MaxLogBytes or the volume cannot hold two files. If such files
	// already exist, it logs a warning instead. On a volume below 64 MiB, files of 2 MiB or more
	// can take the last blocks from the queues, and puts then fail until the queues have caught up.
	// RocketMQ: mappedFileSizeCommitLog.
	CommitLogFileBytes int64
	// MaxBodyBytes is the size of the largest message body that a put accepts. The message must
	// also fit in one commit log file, or the put fails with [ErrRecordTooLarge]. Raising
	// MaxBodyBytes does not enlarge the files of an existing store; see CommitLogFileBytes.
	// Default: 4 MiB. RocketMQ: maxMessageSize.
	MaxBodyBytes int64
	// DisableAppendCRC writes RocketMQ's default records, whose checksum covers only the body. Reads
	// then cannot detect a change in another field. Otherwise each record also has a checksum of
	// all its bytes, which takes 30 bytes of the properties. RocketMQ: enabledAppendPropCRC.
	DisableAppendCRC bool
	// AppendStallTimeout is how long one append may hold the append lock before other puts are
	// rejected. Default: 1s. RocketMQ: osPageCacheBusyTimeOutMills.
	AppendStallTimeout time.Duration

	// Durability

	// FlushInterval is the time between background flushes of the commit log. It is also flushed
	// after every 2 MiB, or after up to 32 MiB if the disk is slow or busy. Default: 500ms.
	// RocketMQ: flushIntervalCommitLog.
	FlushInterval time.Duration
	// FlushLeastPages is the minimum number of dirty 4 KiB pages for a background flush to run.
	// A minimum also delays the saving of consumers' positions. Default: no minimum.
	// RocketMQ: flushCommitLogLeastPages, whose default is 4.
	FlushLeastPages int
	// FlushThoroughInterval is the time between background flushes that ignore FlushLeastPages.
	// Default: 10s. RocketMQ: flushCommitLogThoroughInterval.
	FlushThoroughInterval time.Duration
	// PutTimeout is how long a put waits for its flush with FlushSync. In either mode, the
	// longer of this and AppendStallTimeout limits its waits before the append. Default: 5s.
	// RocketMQ: syncFlushTimeout.
	PutTimeout time.Duration

	// Transient buffers, which hold appended records until SyncPwrite writes them to the file

	// TransientBuffers is the number of buffers, at least 2. Each has 8 MiB, or more if MaxBodyBytes
	// needs that, but at most the size of a log file. Default: 4.
	// RocketMQ: transientStorePoolSize.
	TransientBuffers int
	// CommitInterval is the time between writes of the buffers to the file with FlushAsync.
	// Default: 200ms. RocketMQ: commitIntervalCommitLog.
	CommitInterval time.Duration

	// Page cache

	// PopulateWindowBytes limits how far ahead of the writer pages are faulted in with
	// PopulateWindow. The default is 1/16 of the file size, between 16 and 64 MiB. It is lowered to
	// 1/32 of MemoryBytes if that is less, but not below 4 MiB.
	PopulateWindowBytes int64
	// ColdAfterBytes is the distance from the end of the commit log beyond which a record is cold,
	// that is, may have left the page cache. It does not limit how much stays cached. A backlog
	// fits in memory if it has no cold record, or if the whole log is at most twice this size.
	// Default: 40% of MemoryBytes, or with ColdDirect of what remains after 96 MiB for the store's
	// other needs.
	// RocketMQ: accessMessageInMemoryMaxRatio.
	ColdAfterBytes int64

	// Dispatch and consume queues

	// ConsumeQueueFileBytes is the size of each consume queue file, rounded up to a multiple of the
	// 20-byte entry. Default: the size of the existing files, or 6,000,000, or less for a small
	// store; see CommitLogFileBytes.
	// RocketMQ: mappedFileSizeConsumeQueue.
	ConsumeQueueFileBytes int64
	// ConsumeQueueExt stores each message's store time, tags code and filter bitmap in extension
	// files alongside its consume queue. RocketMQ: enableConsumeQueueExt.
	ConsumeQueueExt bool
	// ConsumeQueueExtFileBytes is the size of each extension file. Default: the size of the
	// existing files, or 48 MiB, or less for a small store.
	// RocketMQ: mappedFileSizeConsumeQueueExt.
	ConsumeQueueExtFileBytes int64
	// FlushIntervalConsumeQueue is the time between flushes of the consume queue files that have at
	// least 128 KiB of new entries. Default: 1s. RocketMQ: flushIntervalConsumeQueue.
	FlushIntervalConsumeQueue time.Duration
	// FlushConsumeQueueThoroughInterval is the longest time between flushes of all consume queue
	// files. They are also flushed as the commit log grows.
	// Default: 1m. RocketMQ: flushConsumeQueueThoroughInterval.
	FlushConsumeQueueThoroughInterval time.Duration
	// DelayLevels lists the delays of delayed messages, starting with level 1, in the form
	// "1s 5m 2h 3d". Default: the remembered levels, or message.DefaultDelayLevels.
	// RocketMQ: messageDelayLevel.
	DelayLevels string
	// Replicated is for programs that copy the commit log to another machine. A message becomes
	// visible by queue, key and time only after [Store.Confirm] covers it, and retention keeps its
	// file until then. The store stays replicated until it is opened with ForgetOptions.
	// RocketMQ: duplicationEnable.
	Replicated bool

	// Key index

	// DisableIndex stops the store from indexing messages by key. The store remembers it only
	// if it has no directory index/, as when it has never had an index. RocketMQ: messageIndexEnable.
	DisableIndex bool
	// IndexSlots is the number of hash slots in each index file. Default: the number in the
	// existing files, or 5,000,000, or fewer for a small store. RocketMQ: maxHashSlotNum.
	IndexSlots int
	// IndexItems is the number of entries in each index file. Default: the number in the existing
	// files, or 20,000,000, or fewer for a small store. RocketMQ: maxIndexNum.
	IndexItems int
	// IndexTags indexes each message by its tags as well as its keys, as RocketMQ does since 5.4.
	// RocketMQ's consoles search these entries; this package does not read them.
	IndexTags bool

	// Retention. The commit log file that is being written is never deleted. A file with undelivered
	// delayed messages is kept with all later ones, unless it is deleted by force; see
	// DiskCleanForciblyPercent.

	// DeleteWhen lists the hours of the day, in local time, during which expired files are deleted,
	// in the form "02;14". If the store was closed during such an hour, the files that have missed it
	// are deleted at any time, beginning in Open. Default: "04". RocketMQ: deleteWhen.
	DeleteWhen string
	// DiskMaxUsedPercent is the disk usage above which expired files are deleted at any hour. Usage
	// is what df reports, except that space which the commit log has reserved counts as free, up to
	// the amount that is really free. Default: 75. RocketMQ: diskMaxUsedSpaceRatio.
	DiskMaxUsedPercent int
	// DiskCleanForciblyPercent turns on forced deletion, which loses messages to keep puts working.
	// Above this disk usage, the oldest files are deleted even if they have not expired or hold
	// undelivered delayed messages. They are kept if deleting all full files would not bring the
	// disk down to this usage, or if files of the size of the excess were deleted and usage has not
	// fallen. The newest full file is kept up to DiskWarningPercent. Default: no forced deletion.
	// RocketMQ: diskSpaceCleanForciblyRatio, which is 85.
	DiskCleanForciblyPercent int
	// DiskWarningPercent is the disk usage above which puts wait for the deletion of a file. If no
	// file may be deleted, they are rejected until usage is back at this level. Delayed messages are
	// still delivered for as long as they fit on the disk.
	// Default: 90. RocketMQ: diskSpaceWarningLevelRatio.
	DiskWarningPercent int
	// CleanInterval is the time between retention passes and between checks of disk usage. A pass
	// deletes at most 10 commit log files. The store also checks as the log grows. Above
	// MaxLogBytes or on a nearly full disk, it deletes without waiting for a pass or a pause.
	// Default: 10s. RocketMQ: cleanResourceInterval.
	CleanInterval time.Duration
	// DeleteFileInterval is the pause between two deletions within a retention pass.
	// Default: 100ms. RocketMQ: deleteCommitLogFilesInterval.
	DeleteFileInterval time.Duration
	// DestroyForceAfter has no effect.
	//
	// Deprecated: Reads return copies, so a program cannot hold a deleted file.
	DestroyForceAfter time.Duration

	// Recovery

	// OnCorruption selects what Open does if a part of the commit log that had been flushed is
	// corrupt or missing. Default: CorruptionReject.
	OnCorruption CorruptionPolicy
	// OnMissingQueue selects what Open does if RocketMQ was the last to use the directory, and the
	// files do not show whether a queue is lost or was deleted with its topic.
	// Default: MissingQueueReject.
	OnMissingQueue MissingQueuePolicy
	// RecoverFrom selects the commit log file at which Open starts to verify the log and to check
	// the consume queues and the index against it. Default: RecoverDurable.
	RecoverFrom RecoveryStart
	// ForgetOptions makes the store forget its remembered options, except FileReserved, and remember
	// those of this call instead. It is the way to turn off Replicated, ConsumeQueueExt, DisableIndex
	// or IndexTags. Turning off Replicated makes all unconfirmed messages visible.
	ForgetOptions bool

	// Callbacks. A callback may be nil. It must not block or call the store.

	// OnArrived reports that the message at a queue offset can be read, so that a server can answer
	// the consumers that wait for that queue. The topic's bytes are valid only during the call. The
	// dispatcher calls it, never concurrently, and may call it for messages that Open dispatches.
	// It may report a message again after a restart. RocketMQ: MessageArrivingListener.
	OnArrived func(topic message.Topic, queueID int32, offset int64)
	// OnDestroy reports each phase of deleting a file, from the goroutine that ran it.
	OnDestroy func(DestroyPhase)

	// heldLoops names the background loops that Open does not start. Only tests set it.
	heldLoops []string
	// recoveryWorkers is the number of CPUs on which Open verifies the commit log. It is
	// GOMAXPROCS except in tests.
	recoveryWorkers int

	filledIn     filledIn         // set by Resolve
	memory       memoryChange     // set by Open
	modTimes     *fsutil.ModTimes // set by Open
	undoInferred bool             // set by a repair; see recovery.Config.UndoInferred

	// Tests replace the operating system through these fields.
	mapper        mmap.Mapper
	disk          segment.Disk
	diskUsage     func(path string) (fsutil.DiskUsage, error)
	mapCountLimit func() (int, error)
}

// AllQueues is the value of Options.MaxMappedQueues that sets no limit.
const AllQueues = 1<<31 - 1

// FlushMode selects when a put returns: [FlushAsync] or [FlushSync].
type FlushMode string

const (
	// FlushAsync returns without waiting for the disk. A power failure loses unflushed messages.
	FlushAsync FlushMode = "async"
	// FlushSync returns once the message is on disk. Concurrent puts share one sync.
	FlushSync FlushMode = "sync"
)

// SyncPath selects how appended records are written and made durable.
type SyncPath string

const (
	// SyncMsync writes records to the memory mapping and syncs them with msync(2).
	SyncMsync SyncPath = "msync"
	// SyncPwrite collects records in transient buffers, writes them with pwrite(2) and syncs them
	// with fdatasync(2). With FlushAsync, a process crash loses the records still in the buffers,
	// and consumers see a message up to CommitInterval later.
	SyncPwrite SyncPath = "pwrite"
)

// Allocation selects how a new commit log file gets its disk blocks.
type Allocation string

const (
	// AllocateFallocate reserves blocks with fallocate(2). A new store starts with 64 MiB and
	// doubles that as it fills, up to a whole file ahead. No file reserves more than 2.5 % of the
	// free space, rounded up to 2 MiB, except with WarmUp or MemoryLock. If the file system does
	// not support the call, puts write zeros in pieces of 2 MiB instead.
	AllocateFallocate Allocation = "fallocate"
	// AllocateSparse only sets the file's length, as RocketMQ does. A full disk is then detected
	// only when a record is written.
	AllocateSparse Allocation = "sparse"
)

// PopulateMode selects which pages of a commit log file are faulted in ahead of the writer.
type PopulateMode string

const (
	// PopulateWindow faults in the pages that the writer will reach within a quarter of a second,
	// up to Options.PopulateWindowBytes. With AdviseNormal, the window replaces the kernel's
	// read-ahead in the file that is being written. It then also pauses while batches or messages
	// of 16 KiB or more arrive at over 64 MiB/s. They are written with pwrite, which takes less CPU time.
	PopulateWindow PopulateMode = "window"
	// PopulateNone leaves every page fault to the writer, as RocketMQ does.
	PopulateNone PopulateMode = "none"
)

// Advice is an madvise(2) hint for the memory mappings of commit log files.
type Advice string

const (
	// AdviseHugePage requests 2 MiB pages while a file is being written (MADV_HUGEPAGE). They are
	// cheaper to fault in, but each flush writes whole 2 MiB pages, which multiplies the bytes
	// written at a low rate. The file system must support them, as XFS does and ext4 since Linux 6.16.
	AdviseHugePage Advice = "hugepage"
	// AdviseNormal keeps the kernel's default read-ahead, except where PopulateWindow replaces it.
	// ColdDirect also turns it off in a file that is not wholly cached.
	AdviseNormal Advice = "normal"
	// AdviseRandom turns the kernel's read-ahead off (MADV_RANDOM). Dispatch and recovery still
	// read ahead. Newer kernels also stop keeping the pages that are read often.
	AdviseRandom Advice = "random"
	// AdviseSequential makes every page fault read ahead, and lets the kernel evict pages soon after
	// they were used (MADV_SEQUENTIAL).
	AdviseSequential Advice = "sequential"
	// AdviseWillNeed asks the kernel to read the file in advance (MADV_WILLNEED).
	AdviseWillNeed Advice = "willneed"
)

// ColdRead selects how to read records that are probably not in the page cache.
type ColdRead string

const (
	// ColdDirect loads records into the page cache with system calls (MADV_WILLNEED and
	// MADV_POPULATE_READ), and reads ahead only for consumers. A backlog that does not fit in memory
	// is read with O_DIRECT instead, so that it cannot evict recent data; see Options.ColdAfterBytes.
	// Such consumers share a cache of up to that size, between 4 and 512 MiB. If the file system has
	// no direct I/O, the store logs a warning, and they use the page cache too.
	//
	// The store also writes new data back continuously, except on overlayfs, and marks the log
	// beyond Options.ColdAfterBytes as cold (MADV_COLD).
	ColdDirect ColdRead = "direct"
	// ColdFault reads the mapping directly, as RocketMQ does. The Go scheduler cannot see the page
	// fault, so one of the GOMAXPROCS threads stalls until the disk answers.
	ColdFault ColdRead = "fault"
)

// DestroyMode selects how a deleted file is unmapped and closed once no read of it is in progress.
type DestroyMode string

const (
	// DestroyBackground never waits for reads: a file that is being read is unmapped and closed
	// later, on a background goroutine. That goroutine also frees every file larger than 32 MiB. It
	// truncates the file in pieces, so that reads and syncs never wait long for the disk. Each
	// pause lasts up to twice as long as the last piece took, and less as space runs short or the
	// log grows faster. A file that anyone else has open, mapped or linked is only closed, and keeps
	// its contents. So is every file for which the store cannot check that. The check needs Linux
	// with ext4, XFS, Btrfs, F2FS or tmpfs, and a process that owns the file or has CAP_LEASE.
	DestroyBackground DestroyMode = "background"
	// DestroyBlocking unmaps and closes the file in the retention pass, as RocketMQ does. While a
	// commit log file is being read, new reads of it are rejected and no later file is deleted.
	// That lasts for at most two minutes.
	DestroyBlocking DestroyMode = "blocking"
)

// CorruptionPolicy selects what Open does if flushed commit log data is corrupt or missing.
type CorruptionPolicy string

const (
	// CorruptionReject makes Open fail with a [CorruptionError] and leaves the log unchanged.
	CorruptionReject CorruptionPolicy = "reject"
	// CorruptionSkip leaves the corrupt bytes in place and continues with the next valid record.
	// The skipped range is saved for later calls of Open. After a crash, a queue that may have had
	// records in the range skips some offsets, so that none is used twice.
	CorruptionSkip CorruptionPolicy = "skip"
	// CorruptionTruncate ends the log at the corruption, as RocketMQ does. Later messages are lost.
	CorruptionTruncate CorruptionPolicy = "truncate"
)

// MissingQueuePolicy selects what Open does with a queue that RocketMQ may have deleted.
type MissingQueuePolicy string

const (
	// MissingQueueReject makes Open fail with [ErrLostOrDeleted] and leaves the directory unchanged.
	MissingQueueReject MissingQueuePolicy = "reject"
	// MissingQueueRebuild treats the queue as lost, and rebuilds it from the commit log. With
	// [Repair], it also brings back the queues that were taken for deleted by RocketMQ.
	MissingQueueRebuild MissingQueuePolicy = "rebuild"
	// MissingQueueDelete treats the queue as deleted. Its messages stay deleted in later calls of
	// Open, unless the directory consumequeue/ is removed.
	MissingQueueDelete MissingQueuePolicy = "delete"
)

// RecoveryStart selects the commit log file at which recovery starts.
type RecoveryStart string

const (
	// RecoverDurable starts at or before the first record that may not have been flushed, in the
	// log, the queues or the index. After a clean shutdown it verifies about the last 16 MiB.
	RecoverDurable RecoveryStart = "durable"
	// RecoverFirst verifies the whole commit log.
	RecoverFirst RecoveryStart = "first"
)
