name: folklore-deletion
doc: "claim: deleting expired files (at 4 a.m.) increases put latency"
# Claim:      Puts stall while expired files are deleted, although they only write to the page
#             cache.
# Source:     https://github.com/alibaba/rocketmq/issues/383
# Test:       Compare the p99 sojourn time of puts into a log that keeps all files and into a log
#             that deletes a flushed 32 MiB file whenever it starts a new one. The report also
#             compares puts during and between deletions. The source used 1 GiB files on ext3;
#             stalls are shorter with smaller files or without a file system journal.
# Prediction: It depends on the flush mode. Asynchronous puts show no difference. Synchronous puts,
#             which share the device with the deletion, take at least twice as long.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 6
warmup: 800ms
duration: 1200ms
primary: [append.sojourn.p99]
configs:
  - {name: kept, base: rocketmq, set: {maxLogBytes: 1TiB}}
  - {name: deleted, base: rocketmq, set: {maxLogBytes: 64MiB, cleanDelay: 1ms, cleanInterval: 100ms}}
scenarios:
  - {scenario: retention, name: async, rate: 100k, set: {commitLogFileBytes: 32MiB, dispatch: "off", flushInterval: 100ms}}
  - {scenario: retention_sync, name: sync, writers: 8, size: 32KiB, rate: 1500, warmup: 1200ms, set: {commitLogFileBytes: 32MiB, dispatch: "off", syncPath: pwrite}}
