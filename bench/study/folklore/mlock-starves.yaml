name: folklore-mlock-starves
doc: "claim: mlock can starve a node"
# Claim:      Locked log files take the memory that everything else needs, until the kernel
#             kills the broker.
# Source:     https://github.com/apache/rocketmq/issues/6209
# Test:       Own p99 of lookups in a log of 100 MiB, in a memory control group that stands
#             for the node. The current and the next file, 48 MiB each and nearly empty, are
#             locked or not. The kill in the source came from files that were never unlocked;
#             this store unlocks a full file, so the study shows the starvation before a kill
#             and no kill.
# Prediction: It depends on the memory: where the log fits only without the locked files,
#             lookups are at least ten times slower. With room for both there is no
#             difference.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 6
warmup: 400ms
duration: 500ms
primary: [lookup.own.p99]
configs:
  - {name: unlocked, base: rocketmq}
  - {name: locked, base: rocketmq, set: {memoryLock: "on"}}
factors:
  pressure: [memory-limit=192MiB, memory-limit=384MiB]
scenarios:
  - {scenario: lookup, maxBytes: 100MiB, set: {commitLogFileBytes: 48MiB, indexSlots: "100000", indexItems: "200000"}}
