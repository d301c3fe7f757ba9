package enginestore

// optionDocs has the help text of each option that can be set by name.
var optionDocs = map[string]string{
	"memoryBytes": "The memory from which the defaults of populateWindowBytes and coldAfterBytes are derived.",

	"syncPath":        "How records reach the disk: through the mapping (msync) or through transient buffers (pwrite).",
	"allocate":        "How a new commit log file gets its disk blocks.",
	"populate":        "Which commit log pages are faulted in before the writer reaches them.",
	"warmUp":          "Writes one byte to every page of a new commit log file.",
	"memoryLock":      "Locks the current and the next commit log file in memory with mlock.",
	"advise":          "The madvise hint for commit log files.",
	"coldRead":        "How uncached records are read: with direct I/O, which keeps them out of the page cache (direct), or by page fault (fault).",
	"destroy":         "How a deleted file is unmapped and its space released. RocketMQ behaves like blocking.",
	"maxMappedQueues": "Number of consume queues that keep their files mapped; the others are written in batches. 2147483647 keeps all queues mapped, as RocketMQ does.",

	"maxBodyBytes":       "Size of the largest message body that a put accepts.",
	"appendCRC":          "Adds a checksum of the whole record. Off writes RocketMQ's default records, with one of the body only.",
	"appendStallTimeout": "How long one append may hold the append lock before other puts are rejected.",

	"flushInterval":         "Time between background flushes of the commit log. It is also flushed after every 2 to 32 MiB.",
	"flushLeastPages":       "Minimum number of dirty 4 KiB pages for a background flush to run.",
	"flushThoroughInterval": "Time between background flushes that ignore flushLeastPages.",
	"putTimeout":            "How long a put waits for its flush, or for the store to catch up.",

	"transientBuffers": "Number of buffers that collect records with syncPath=pwrite.",
	"commitInterval":   "Time between writes of the transient buffers to the file in an asynchronous workload.",

	"populateWindowBytes": "Limit on how far ahead of the writer populate=window faults pages in. The distance follows the write rate.",
	"coldAfterBytes":      "Distance from the end of the commit log beyond which records may have left the page cache.",

	"consumeQueueFileBytes":             "Size of each consume queue file, rounded up to a multiple of the 20-byte entry.",
	"consumeQueueExt":                   "Stores each message's store time, tags code and filter bitmap in extension files alongside its queue.",
	"consumeQueueExtFileBytes":          "Size of each consume queue extension file.",
	"flushIntervalConsumeQueue":         "Time between flushes of the consume queue files that have at least 128 KiB of new entries.",
	"flushConsumeQueueThoroughInterval": "Longest time between flushes of all consume queue files. They are also flushed as the commit log grows.",

	"index":      "Indexes messages by key.",
	"indexSlots": "Number of hash slots in each index file.",
	"indexItems": "Number of entries in each index file.",
	"indexTags":  "Indexes messages by their tags as well as their keys, as RocketMQ does since 5.4.",

	"diskWarningPercent": "Disk usage above which puts are rejected. The lab sets it to 100.",
	"cleanInterval":      "Time between retention passes and between checks of disk usage.",
	"destroyForceAfter":  "Deprecated, and has no effect.",

	"onCorruption":   "What recovery does if a flushed part of the commit log is corrupt or missing.",
	"onMissingQueue": "What recovery does with a queue that is either lost or was deleted by RocketMQ.",
	"recoverFrom":    "Rule that selects where in the commit log recovery starts.",
}

const generatorDeletes = "the generator deletes files, to keep the log at the workload's size"

// reservedReasons lists the options that the lab chooses, with the reason.
var reservedReasons = map[string]string{
	"commitLogFileBytes":       "set file in the workload",
	"flush":                    "set sync in the workload",
	"delayLevels":              "a delayed message is due after one second",
	"forgetOptions":            "every run starts with a new store",
	"fileReserved":             generatorDeletes,
	"deleteWhen":               generatorDeletes,
	"maxLogBytes":              generatorDeletes,
	"diskMaxUsedPercent":       generatorDeletes,
	"diskCleanForciblyPercent": generatorDeletes,
	"deleteFileInterval":       generatorDeletes,
}
