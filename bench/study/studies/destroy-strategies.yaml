name: destroy-strategies
doc: three ways to delete old files while writing, compared with keeping all files; about 5 min
# Compares three ways to delete old commit log files while the log is being written. The baseline
# deletes nothing.
#
#   kept         No file is deleted.
#   inline       The goroutine that releases the last reference unmaps and closes the file.
#   background   A background goroutine unmaps and closes the file.
#   recycle      The file is reused as the next commit log file.
#
# The files are small enough that several are created and deleted in each run. The study named
# recycling measures the effect of recycling on sustained throughput.
#
# With Holm's correction, three comparisons against one baseline need at least seven blocks (3 *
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
  - {name: inline, base: tuned, set: {destroy: inline}}
  - {name: background, base: tuned, set: {destroy: background}}
  - {name: recycle, base: tuned, set: {destroy: recycle}}
scenarios:
  - {name: async, workload: {rate: 40k, lookups: 100, file: 16MiB}}
  - {name: sync, workload: {sync: true, producers: 1, rate: max, lookups: 100, file: 2MiB}, set: {maxBodyBytes: 64KiB}}
