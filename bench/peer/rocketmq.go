package peer

import "fmt"

// rocketMQProgram is Apache RocketMQ's own store.
var rocketMQProgram = program{
	name:       RocketMQ,
	command:    []string{"bench/peer/rocketmq/run.sh"},
	scenarios:  []string{"append", "append_sync", "dispatch", "dispatch_rebuild", "lookup", "get", "retention", "destroy"},
	durability: rocketMQDurability,
	configs:    rocketMQConfigs,
}

// jvm is a heap that never grows while it is measured and whose pages are there,
// as RocketMQ's own start script has it, at a quarter of its size: nothing here
// holds more than a few MiB of it. The rest is room for the transient pool.
const jvm = "-server -Xms2g -Xmx2g -XX:+UseG1GC -XX:+AlwaysPreTouch -XX:MaxDirectMemorySize=8g"

var rocketMQConfigs = []Config{
	{
		Name:    "rocketmq-java",
		Doc:     "Apache RocketMQ's own store on a Java virtual machine, with its defaults and the reentrant lock",
		Options: rocketMQ(nil),
	},
	{
		Name:    "rocketmq-java-warm",
		Doc:     "the same with warmMapedFileEnable: pages of a new file touched and locked",
		Options: rocketMQ(map[string]string{"warmMapedFileEnable": "true"}),
	},
	{
		Name:    "rocketmq-java-transient",
		Doc:     "the same with transientStorePoolEnable: appends go to 5 buffers of 1 GiB outside of the heap",
		Options: rocketMQ(map[string]string{"transientStorePoolEnable": "true"}),
	},
}

func rocketMQ(store map[string]string) Options {
	all := map[string]string{"useReentrantLockWhenPutMessage": "true"}
	for key, value := range store {
		all[key] = value
	}
	return Options{Generation: generation4, JVM: jvm, Store: all}
}

func rocketMQDurability(o Options) string {
	transient := o.Store["transientStorePoolEnable"] == "true"
	switch {
	case o.Flush == sync && transient:
		return "sync flush (force): durable when put returns; the store leaves its transient pool out of it"
	case o.Flush == sync:
		return "sync flush (force): durable when put returns"
	}
	interval := func(key, byDefault string) string {
		if v := o.Store[key]; v != "" {
			return v
		}
		return byDefault
	}
	text := fmt.Sprintf("async flush every %s ms of %s pages or more, of all every %s ms",
		interval("flushIntervalCommitLog", "500"), interval("flushCommitLogLeastPages", "4"), interval("flushCommitLogThoroughInterval", "10000"))
	if transient {
		text = fmt.Sprintf("transient buffers, committed every %s ms (lost with the process); ", interval("commitIntervalCommitLog", "200")) + text
	}
	return text
}
