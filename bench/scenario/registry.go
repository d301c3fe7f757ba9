package scenario

import (
	"slices"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// Names of the operations that scenarios time; see Operations.
const (
	opAppend = "append"
	opRoll   = "roll"
	opWrite  = "write"
	opLookup = "lookup"
	opGet    = "get"

	opBatch   = "batch"
	opTurn    = "turn"
	opRead    = "read"
	opTicker  = "ticker"
	opMix     = "mix"
	opTailGet = "tail_get"

	opFollow   = "follow"
	opReadable = "readable"
	opDispatch = "dispatch"
	opRound    = "round"
	opExpire   = "expire"

	opRebuild         = "rebuild"
	opDispatchMessage = "dispatch_message"
	opRebuildMiB      = "rebuild.mib"

	opRestart     = "restart"
	opRecoverOpen = "recover.open"
	opRecoverMiB  = "recover.mib"
	opScan        = "scan.mib"
)

// Operations lists what scenarios time, by the names that reports use.
var Operations = []struct{ Name, Doc string }{
	{opAppend, "one put"},
	{opRoll, "a put that went to a new file"},
	{opWrite, "one record of a baseline"},
	{opLookup, "one message by key, copied"},
	{opBatch, "16 messages by key with one call, copied; lookup is the share of one"},
	{opGet, "neighbouring messages of a queue"},
	{opTurn, "a read, and now and then the eviction of the log before it"},
	{opRead, "one message by key from a cold log, copied"},
	{opTicker, "how late a goroutine is that is due every millisecond"},
	{opMix, "a put, and now and then a lookup"},
	{opTailGet, "what has come at the end of a queue"},
	{opFollow, "a put and a look at what has become readable"},
	{opReadable, "from the start of a put until its message is found"},
	{opDispatch, "from the return of a put until its message is found; one in many is followed"},
	{opRound, "files filled, flushed and taken down"},
	{opExpire, "from the call that deletes files until they are gone"},
	{opRebuild, "a restart that builds queues and index anew"},
	{opDispatchMessage, "the share of one message in the dispatch of a rebuild"},
	{opRebuildMiB, "the share of one MiB of log in the opening that builds them"},
	{opRestart, "one scan of the log, one opening and closing of the store"},
	{opRecoverOpen, "the opening in it"},
	{opRecoverMiB, "the share of one MiB of verified log in the opening"},
	{opScan, "one MiB of log read and its CRC taken"},
	{"destroy.…", "a step of taking one file down; destroy.total is from the first attempt until nothing is left"},
}

// What a crash would lose, in words for the manifest, where options do not decide it.
const (
	readOnly      = "nothing is written while it is measured"
	pageCacheOnly = "page cache only: a power cut loses what the kernel has not written"
)

// All lists the scenarios in the order in which they are shown.
var All = slices.Concat(appends, restarts, reads, mixtures, baselines)

var appends = []Scenario{
	{
		Name:    "append",
		Doc:     "put messages; the store flushes in the background; no dispatch unless set",
		Ops:     []string{opAppend},
		Primary: opAppend, Writers: 1, MaxBytes: 4 << 30, Engine: true,
		New:   func(s Spec) measure.Instance { return newAppender(s) },
		needs: func(o *Options) error { return needLog(o, engine.FlushAsync) },
	},
	{
		Name:    "append_sync",
		Doc:     "put messages; each put returns when its message is on disk; no dispatch unless set",
		Ops:     []string{opAppend},
		Primary: opAppend, Writers: 64, MaxBytes: 2 << 30, Engine: true,
		New:   func(s Spec) measure.Instance { return newAppender(s) },
		needs: func(o *Options) error { return needLog(o, engine.FlushSync) },
	},
	{
		Name:    "roll",
		Doc:     "put messages into 4 MiB files; the puts that open a new file are timed apart",
		Ops:     []string{opAppend, opRoll},
		Primary: opRoll, Writers: 1, MaxBytes: 2 << 30, Engine: true,
		New:   func(s Spec) measure.Instance { return roller{newAppender(s)} },
		needs: needSmallFiles,
	},
	{
		Name:    "dispatch",
		Doc:     "put messages and time until each can be found by queue and key",
		Ops:     []string{opFollow, opAppend, opReadable},
		Primary: opReadable, Writers: 1, MaxBytes: 2 << 30, Engine: true,
		New: newFollower, needs: needDispatch,
	},
}

var restarts = []Scenario{
	{
		Name:    "dispatch_rebuild",
		Doc:     "restart a store without queues and index: they are built from the log",
		Ops:     []string{opRebuild, opDispatchMessage, opRebuildMiB},
		Primary: opDispatchMessage, Writers: 1, MaxBytes: 1 << 30, Engine: true, Reads: true, Slow: true,
		New: newRebuilder, needs: needRebuild,
	},
	recovery("recover", "open a store that was closed in order; beside it a scan of its log", leftClosed),
	recovery("recover_killed", "the same after a kill: everything from the checkpoint on is verified again", leftKilled),
	recovery("recover_bare", "the same after a kill with only the log left: queues and index are built again", leftBare),
}

func recovery(name, doc string, leave func(*recoverer) error) Scenario {
	return Scenario{
		Name: name, Doc: doc, Ops: []string{opRestart, opRecoverOpen, opRecoverMiB, opScan},
		Primary: opRecoverMiB, Writers: 1, MaxBytes: 512 << 20, Engine: true, Reads: true, Slow: true,
		New:   func(s Spec) measure.Instance { return newRecoverer(s, leave) },
		needs: needRecovery, durability: readOnly,
	}
}

var reads = []Scenario{
	byKey("lookup", "find one message by its unique key, any of those stored, and copy it", chooseUniform),
	byKey("lookup_miss", "the same with keys that were never stored", chooseMiss),
	{
		Name:    "lookup_batch",
		Doc:     "lookup with 16 keys in one call",
		Ops:     []string{opBatch, opLookup},
		Primary: opLookup, Writers: 1, MaxBytes: 1200 << 20, Engine: true, Reads: true,
		New: newBatchLookup, needs: needDispatch, durability: readOnly,
	},
	{
		Name:    "lookup_cold",
		Doc:     "lookup from a log that is kept out of the page cache; a 1 ms ticker beside it",
		Ops:     []string{opTurn, opRead, opTicker},
		Primary: opRead, Writers: 64, MaxBytes: 2 << 30, Engine: true, Reads: true,
		New: newColdLookup, needs: needCold, durability: readOnly,
	},
	{
		Name:    "get",
		Doc:     "read up to 32 neighbouring messages of a queue from a random offset on",
		Ops:     []string{opGet},
		Primary: opGet, Writers: 1, MaxBytes: 1200 << 20, Engine: true, Reads: true,
		New:   func(s Spec) measure.Instance { return &getter{filled: filled{spec: s}} },
		needs: needDispatch, durability: readOnly,
	},
}

func byKey(name, doc string, choose chooser) Scenario {
	return Scenario{
		Name: name, Doc: doc, Ops: []string{opLookup},
		Primary: opLookup, Writers: 1, MaxBytes: 1200 << 20, Engine: true, Reads: true,
		New:   func(s Spec) measure.Instance { return newKeyLookup(s, choose) },
		needs: needDispatch, durability: readOnly,
	}
}

var mixtures = []Scenario{
	{
		Name:    "mixed",
		Doc:     "put and dispatch messages, with a reader at the end of each queue and a lookup every 16 puts",
		Ops:     []string{opMix, opAppend, opTailGet, opLookup},
		Primary: opAppend, Writers: 1, MaxBytes: 2 << 30, Engine: true,
		New: newMixer, needs: needDispatch,
	},
	{
		Name:    "destroy",
		Doc:     "fill files of 256 MiB and destroy them; each step of it is timed; readers may hold them (--pressure held-readers)",
		Ops:     append([]string{opRound, opExpire}, destroyOps...),
		Primary: opExpire, Writers: 1, MaxBytes: 512 << 20, Engine: true, Reads: true, Slow: true,
		New: newDestroyer, needs: needDestroy,
	},
	retention("retention", "put and dispatch into a log of four files of 64 MiB, so that files are created and destroyed all the time; lookups beside",
		engine.FlushAsync, 1, 16<<30),
	retention("retention_sync", "the same with puts that return when their message is on disk",
		engine.FlushSync, 64, 4<<30),
}

func retention(name, doc string, flush engine.FlushMode, writers int, maxBytes int64) Scenario {
	return Scenario{
		Name: name, Doc: doc, Ops: append([]string{opAppend, opRoll, opDispatch, opLookup}, destroyOps...),
		Bystanders: []string{opAppend, opDispatch, opLookup},
		Primary:    opAppend, Writers: writers, MaxBytes: maxBytes, Engine: true, Rolling: true,
		New:   newRetainer,
		needs: func(o *Options) error { return needRolling(o, flush) },
	}
}

var baselines = []Scenario{
	{
		Name:    "baseline_map",
		Doc:     "limit of lookup: a Go map from key to offset and the same copy",
		Ops:     []string{opLookup},
		Primary: opLookup, Writers: 1, MaxBytes: 1200 << 20, Reads: true,
		New: newBaselineMap, needs: needDispatch, durability: readOnly,
	},
	{
		Name:    "baseline_scan",
		Doc:     "limit of recover: the log read in sequence from the page cache and its CRC taken, 1 MiB at a time",
		Ops:     []string{opScan},
		Primary: opScan, Writers: 1, MaxBytes: 512 << 20, Reads: true, OpBytes: scanStepBytes,
		New:   func(s Spec) measure.Instance { return &baselineScan{atRest: atRest{filled: filled{spec: s}}} },
		needs: needRecovery, durability: readOnly,
	},
	writes("baseline_memcpy", "limit of append: body CRC and copy of an encoded record into a populated mapping", populated, storeMapped),
	writes("baseline_mmap", "the same into a sparse mapping: the writer's first touch creates the pages", sparse, storeMapped),
	writes("baseline_pwrite", "body CRC and one pwrite of an encoded record", sparse, storePwrite),
	{
		Name:    "baseline_fsync",
		Doc:     "limit of append_sync: grouped pwrite and fdatasync into written blocks",
		Ops:     []string{opWrite},
		Primary: opWrite, Writers: 64, MaxBytes: 2 << 30,
		New: newBaselineFsync, durability: "durable when the write returns (fdatasync)",
	},
	{
		Name:    "baseline_device",
		Doc:     "limit of retention: records written past the page cache, 4 MiB at a time",
		Ops:     []string{opWrite},
		Primary: opWrite, Writers: 4, MaxBytes: 2 << 30,
		New: newBaselineDevice, durability: "direct writes without a sync: a power cut loses what the device has cached",
	},
}

func writes(name, doc string, how preparation, store storeFunc) Scenario {
	return Scenario{
		Name: name, Doc: doc, Ops: []string{opWrite}, Primary: opWrite, Writers: 1, MaxBytes: 4 << 30,
		New:        func(s Spec) measure.Instance { return newBaseline(s, how, workerExtentBytes, store) },
		durability: pageCacheOnly,
	}
}
