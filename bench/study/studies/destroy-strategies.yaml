name: destroy-strategies
doc: two ways to delete old files while writing, compared with keeping all files; about 4 min
# Compares two ways to delete old commit log files while the log is being written. The baseline
# deletes nothing.
#
#   kept         No file is deleted.
#   blocking     The cleaner waits for readers, then unmaps and closes the file, as in RocketMQ.
#   background   A background goroutine unmaps and closes the file.
#
# The files are small enough that several are created and deleted in each run.
#
# With Holm's correction, two comparisons against one baseline need at least seven blocks (2 *
# 2/2^7 < 0.05).
seed: 1
blocks: 7
warmup: 500ms
duration: 2500ms
cooldown: 50ms
limit: 8m
primary: [append.own.p99.9]
configs:
  - {name: kept, base: tuned, set: {maxLogBytes: 1TiB}}
  - {name: blocking, base: tuned, set: {destroy: blocking}}
  - {name: background, base: tuned, set: {destroy: background}}
scenarios:
  - {name: async, workload: {rate: 40k, lookups: 100, file: 16MiB}}
  - {name: sync, workload: {sync: true, producers: 1, rate: max, lookups: 100, file: 2MiB}, set: {maxBodyBytes: 64KiB}}
