package commitlog

import (
	"cmp"
	"slices"
	"time"

	"commitlab/engine/internal/option"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Settings are the options of a log: plain data, with defaults that Resolve fills in.
type Settings struct {
	// CommitLogFileBytes is the size of each commit log file. A directory can
	// only be opened with the size it was created with. Default: that size, else 1 GiB.
	CommitLogFileBytes int64 `json:"commitLogFileBytes"`
	// AppendCRC "on" ends each record with a checksum over all of it. Default off,
	// with destroy recycle on.
	AppendCRC string `json:"appendCRC"`
	// AppendLock orders appends: "mutex" blocks, "spin" spins and yields.
	AppendLock string `json:"appendLock"`
	// Clock gives the store time: "coarse" is refreshed every millisecond,
	// "exact" reads the system clock for each message.
	Clock string `json:"clock"`
	// PageCacheBusyMs: while one append holds the append lock for longer,
	// others are rejected. Default 1000.
	PageCacheBusyMs int64 `json:"pageCacheBusyMs"`
	// Preallocate "on" creates the next file while the current one is written.
	Preallocate string `json:"preallocate"`

	// Flush is when a put returns: "async" when the message is in the page
	// cache, "sync" when it is durable.
	Flush string `json:"flush"`
	// SyncPath is how bytes become durable: "msync" and "fdatasync" store
	// through the mapping, "pwrite" collects in transient buffers first.
	// Default msync, with flush sync pwrite.
	SyncPath segment.SyncPath `json:"syncPath"`
	// FlushIntervalMs is the pause between asynchronous flushes. Default 500.
	FlushIntervalMs int64 `json:"flushIntervalMs"`
	// FlushLeastPages is how many dirty pages of 4096 bytes such a flush waits for.
	// Default 4.
	FlushLeastPages int `json:"flushLeastPages"`
	// FlushThoroughIntervalMs: after this time a flush takes what there is.
	// Default 10000.
	FlushThoroughIntervalMs int64 `json:"flushThoroughIntervalMs"`
	// SyncFlushTimeoutMs limits the wait of a put with flush sync. Default 5000.
	SyncFlushTimeoutMs int64 `json:"syncFlushTimeoutMs"`

	// TransientBuffers of TransientBufferBytes each collect appends with
	// syncPath pwrite. Default 4 of 8 MiB, at least one record each.
	TransientBuffers     int   `json:"transientBuffers"`
	TransientBufferBytes int64 `json:"transientBufferBytes"`
	// TransientReady "on" touches every page of them when the log is opened, and locks
	// them in memory. Default off: as they are used, and locked as memoryLock has it.
	TransientReady string `json:"transientReady"`
	// CommitIntervalMs is the pause between commits of these buffers with flush
	// async. Default 200.
	CommitIntervalMs int64 `json:"commitIntervalMs"`

	// ColdRead is how records are read that lie more than ColdAfterBytes behind the end
	// of the log: "populate" loads their pages with a system call first, "fault" touches
	// them, "pread" copies to the heap. ColdAfterBytes is 40 % of the memory of the machine
	// or of the control group, whichever has less.
	ColdRead       segment.ColdRead `json:"coldRead"`
	ColdAfterBytes int64            `json:"coldAfterBytes"`
}

// Values of the options that are words.
const (
	LockMutex   = "mutex"
	LockSpin    = "spin"
	ClockCoarse = "coarse"
	ClockExact  = "exact"
	FlushAsync  = "async"
	FlushSync   = "sync"
)

// recordOverheadBytes is how much larger than its body a record may be.
const recordOverheadBytes = 64 << 10

// Resolve fills in the defaults. maxBodyBytes is the largest body of a message; recycled
// means that files are used again, which makes a checksum over whole records the default.
func (s *Settings) Resolve(r *option.Resolver, maxBodyBytes int64, recycled bool) {
	r.Size("commitLogFileBytes", &s.CommitLogFileBytes, 1<<30, 4096, 1<<31-1)
	checksums := []string{option.Off, option.On}
	if recycled {
		slices.Reverse(checksums)
	}
	option.Word(r, "appendCRC", &s.AppendCRC, checksums...)
	option.Word(r, "appendLock", &s.AppendLock, LockMutex, LockSpin)
	option.Word(r, "clock", &s.Clock, ClockCoarse, ClockExact)
	r.Size("pageCacheBusyMs", &s.PageCacheBusyMs, 1000, 1, 1<<40)
	option.Word(r, "preallocate", &s.Preallocate, option.On, option.Off)

	option.Word(r, "flush", &s.Flush, FlushAsync, FlushSync)
	paths := []segment.SyncPath{segment.SyncMsync, segment.SyncFdatasync, segment.SyncPwrite}
	if s.Flush == FlushSync {
		paths = []segment.SyncPath{segment.SyncPwrite, segment.SyncMsync, segment.SyncFdatasync}
	}
	option.Word(r, "syncPath", &s.SyncPath, paths...)
	r.Size("flushIntervalMs", &s.FlushIntervalMs, 500, 1, 1<<40)
	r.Count("flushLeastPages", &s.FlushLeastPages, 4, 1, 1<<20)
	r.Size("flushThoroughIntervalMs", &s.FlushThoroughIntervalMs, 10_000, 1, 1<<40)
	r.Size("syncFlushTimeoutMs", &s.SyncFlushTimeoutMs, 5_000, 1, 1<<40)

	record := min(maxBodyBytes+recordOverheadBytes, s.CommitLogFileBytes)
	r.Count("transientBuffers", &s.TransientBuffers, 4, 2, 1<<10)
	r.Size("transientBufferBytes", &s.TransientBufferBytes, max(8<<20, record), record, 1<<31)
	option.Word(r, "transientReady", &s.TransientReady, option.Off, option.On)
	r.Size("commitIntervalMs", &s.CommitIntervalMs, 200, 1, 1<<40)

	option.Word(r, "coldRead", &s.ColdRead, segment.ColdPopulate, segment.ColdFault, segment.ColdPread)
	memory, _ := mmap.Memory()
	r.Size("coldAfterBytes", &s.ColdAfterBytes, cmp.Or(memory/100*40, 1<<30), 1, 1<<50)
}

// groupSync reports whether WaitDurable is served by group syncs.
func (s *Settings) groupSync() bool { return s.Flush == FlushSync }

// checksum is what recovery and readers verify of each record.
func (s *Settings) checksum() message.Checksum {
	if s.AppendCRC == option.On {
		return message.ChecksumStrongest
	}
	return message.ChecksumBody
}

// ms is a duration in milliseconds.
func ms(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
