name: folklore-mlock-starves
doc: "claim: mlock can starve a node of memory"
# Claim:      Locked commit log files use memory that everything else needs, until the kernel kills
#             the broker.
# Source:     https://github.com/apache/rocketmq/issues/6209
# Test:       Compare the p99 own time of lookups in a 100 MiB log, with and without locking the
#             current and the next file (48 MiB each, nearly empty). A memory cgroup simulates the
#             node. In the source, the broker was killed because files were never unlocked. This
#             store unlocks each file when it is full, so the study shows the memory shortage but no
#             kill.
# Prediction: It depends on the available memory. If the log fits only without the locked files,
#             lookups are at least 10 times slower. If both fit, there is no difference.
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
