name: folklore-deletion
doc: "claim: deleting expired files (at 4 a.m.) increases put latency"
# Claim:      Puts stall while expired files are deleted, although they only write to the page
#             cache.
# Source:     https://github.com/alibaba/rocketmq/issues/383
# Test:       Compare the p99 response time of puts into a log that keeps all files and into a log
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
primary: [append.response.p99]
configs:
  - {name: kept, base: rocketmq, set: {maxLogBytes: 1TiB}}
  - {name: deleted, base: rocketmq, set: {cleanDelay: 1ms, cleanInterval: 100ms}}
scenarios:
  - {name: async, workload: {rate: 100k, log: 64MiB, file: 32MiB}, set: {flushInterval: 100ms}}
  - {name: sync, workload: {sync: true, producers: 8, size: 32KiB, rate: 1500, log: 64MiB, file: 32MiB}, warmup: 1200ms, set: {syncPath: pwrite}}
