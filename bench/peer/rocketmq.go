package peer

import (
	"fmt"
	"maps"
)

// rocketMQProgram is the peer for Apache RocketMQ's Java store.
var rocketMQProgram = program{
	name:       RocketMQ,
	command:    []string{"bench/peer/rocketmq/run.sh"},
	scenarios:  []string{"append", "append_sync", "dispatch", "dispatch_rebuild", "lookup", "get", "destroy", "broker"},
	durability: rocketMQDurability,
	configs:    rocketMQConfigs,
}

// jvm holds the default JVM flags. As in RocketMQ's start script, the heap has a fixed size and is
// pre-touched. It is a quarter of the size used there, because these benchmarks keep only a few MiB
// on the heap. The direct memory limit leaves room for the transient pool.
const jvm = "-server -Xms2g -Xmx2g -XX:+UseG1GC -XX:+AlwaysPreTouch -XX:MaxDirectMemorySize=8g"

var rocketMQConfigs = []Config{
	{
		Name:    "rocketmq-java",
		Doc:     "Apache RocketMQ's Java store, with default settings and the reentrant lock",
		Options: rocketMQ(nil),
	},
	{
		Name:    "rocketmq-java-warm",
		Doc:     "rocketmq-java with warmMapedFileEnable, which touches and locks the pages of each new file",
		Options: rocketMQ(map[string]string{"warmMapedFileEnable": "true"}),
	},
	{
		Name:    "rocketmq-java-transient",
		Doc:     "rocketmq-java with transientStorePoolEnable, which appends to 5 off-heap buffers of the size of a log file",
		Options: rocketMQ(map[string]string{"transientStorePoolEnable": "true"}),
	},
}

func rocketMQ(store map[string]string) Options {
	all := map[string]string{"useReentrantLockWhenPutMessage": "true"}
	maps.Copy(all, store)
	return Options{Generation: generation4, JVM: jvm, Store: all}
}

func rocketMQDurability(o Options) string {
	transient := o.Store["transientStorePoolEnable"] == "true"
	if o.Flush == sync {
		return "sync flush (force): durable when put returns"
	}
	interval := func(key, byDefault string) string {
		if v := o.Store[key]; v != "" {
			return v
		}
		return byDefault
	}
	text := fmt.Sprintf("async flush every %s ms if at least %s pages are dirty, and always every %s ms",
		interval("flushIntervalCommitLog", "500"), interval("flushCommitLogLeastPages", "4"), interval("flushCommitLogThoroughInterval", "10000"))
	if transient {
		text = fmt.Sprintf("transient buffers committed at least every %s ms (a process crash loses their contents); ", interval("commitIntervalCommitLog", "200")) + text
	}
	return text
}
