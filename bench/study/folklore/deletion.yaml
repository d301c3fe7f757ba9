name: folklore-deletion
doc: "claim: deletion at 4 a.m. hurts latency"
# Claim:      Puts stall while expired files are deleted, although they only write to the page
#             cache.
# Source:     https://github.com/alibaba/rocketmq/issues/383
# Test:       Sojourn p99 of puts into a log that keeps all files and into one that deletes a
#             flushed file of 32 MiB whenever it begins one. The report also compares puts
#             inside and outside of the deletions. The source had files of 1 GiB on ext3;
#             smaller files, or a file system without a journal, stall for less.
# Prediction: It depends on the flush: asynchronous puts show no difference; synchronous ones,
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
