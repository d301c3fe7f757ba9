package scenario

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"commitlab/engine"
)

// Config is a named set of engine options.
type Config struct {
	Name    string
	Doc     string // one line
	Options engine.Options
}

// rocketMQ is the store of Apache RocketMQ with its defaults: files that are only a
// length, pages created by the writer's first touch, msync every 500 ms, deleted files that
// block the cleaner while they are read. File size and flush mode are left open: a scenario
// may need its own. RocketMQDifferences lists what these options do not reach.
var rocketMQ = engine.Options{
	AppendLock:              engine.LockMutex,
	Clock:                   engine.ClockExact,
	SyncPath:                engine.SyncMsync,
	FlushInterval:           500 * time.Millisecond,
	FlushLeastPages:         4,
	FlushThoroughInterval:   10 * time.Second,
	SyncFlushTimeout:        5 * time.Second,
	CommitInterval:          200 * time.Millisecond,
	ColdRead:                engine.ColdFault,
	Allocate:                engine.AllocateSparse,
	Populate:                engine.PopulateNone,
	Advise:                  engine.AdviseNormal,
	DisablePrefetch:         true,
	MaxQueryMessages:        64,
	CleanDelay:              time.Minute,
	Destroy:                 engine.DestroyBlocking,
	OnCorruption:            engine.CorruptionTruncate,
	RecoverFrom:             engine.RecoverRocketMQ,
	DisableMessageIndexSafe: true,
	RecoveryWorkers:         1,
}

// RocketMQDifferences are what the store does otherwise than RocketMQ under the
// configurations with its name.
var RocketMQDifferences = []string{
	"The name of a deleted file goes before its mapping, not after it.",
	"A reader who has held a deleted file for 120 s finds zeros; RocketMQ unmaps the file under it.",
	"Deleted files of queues and index do not block those behind them.",
	"Files expire by the store times of records, not by their modification time.",
	"Files of queues and index have their blocks reserved; RocketMQ's are only a length.",
	"The dispatcher looks for new records every 0.05 to 1 ms, not every 1 ms, and reads several at a time.",
	"Checkpoint and progress files have durable offsets beside the times, and are written for them.",
	"An append that finds no free transient buffer waits for one; RocketMQ writes to the file's mapping.",
}

// Configs lists the named configurations in the order in which they are shown.
var Configs = []Config{
	{
		Name:    "rocketmq",
		Doc:     "Apache RocketMQ's defaults: sparse files, no warm-up, async flush every 500 ms",
		Options: rocketMQ,
	},
	{
		Name:    "rocketmq-warm",
		Doc:     "the same with warmMapedFileEnable: every page touched, locked, willneed",
		Options: rocketMQWarm(),
	},
	{
		Name:    "rocketmq-transient",
		Doc:     "the same with transientStorePoolEnable: appends go to 5 buffers of 1 GiB, committed every 200 ms",
		Options: rocketMQTransient(),
	},
	{
		Name: "tuned",
		Doc:  "this engine's defaults: blocks reserved, large pages, a populated window ahead of the writer",
	},
}

func rocketMQWarm() engine.Options {
	o := rocketMQ
	o.WarmUp = true
	o.MemoryLock = true
	o.Advise = engine.AdviseWillNeed
	return o
}

func rocketMQTransient() engine.Options {
	o := rocketMQ
	o.SyncPath = engine.SyncPwrite
	o.TransientBuffers = 5
	o.TransientBufferBytes = 1 << 30
	o.WarmTransientBuffers = true
	return o
}

// FindConfig returns the configuration of that name; the error names those that exist.
func FindConfig(name string) (Config, error) {
	return find("configuration", Configs, name, func(c Config) string { return c.Name })
}

// With returns the options with settings of the form key=value put over them;
// all problems are joined.
func (c Config) With(settings ...string) (Options, error) {
	o := Options{Options: c.Options}
	var errs []error
	for _, setting := range settings {
		key, value, ok := strings.Cut(setting, "=")
		if !ok {
			errs = append(errs, fmt.Errorf("setting %q: want key=value", setting))
			continue
		}
		errs = append(errs, o.Set(strings.TrimSpace(key), strings.TrimSpace(value)))
	}
	return o, errors.Join(errs...)
}
